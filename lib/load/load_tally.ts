/** Counts the joins, messages and errors of a load test, and computes its statistics. */

/** The results of a load test. Times are in milliseconds. */
export interface TallyReport {
  /** From opening a socket to being registered. */
  readonly join_p50_ms: number;
  readonly join_p99_ms: number;
  /** From sending a message until another worker receives it. */
  readonly relay_p50_ms: number;
  readonly relay_p99_ms: number;
  /** Messages relayed per second. */
  readonly messages_per_s: number;
  /** Rejected registrations, dropped sockets and lost messages. */
  readonly errors: number;
}

/** The errors of a load test, by cause. */
export interface ErrorCounts {
  /** Attempts to register that were refused or timed out. */
  readonly failed_joins: number;
  /** Registered workers that lost their socket. */
  readonly dropped_members: number;
  /** Errors that the server sent to registered workers. */
  readonly refused_messages: number;
  readonly lost_messages: number;
}

/** The running totals of a load test. */
export class LoadTally {
  readonly #joinMs: number[] = [];
  readonly #relayMs: number[] = [];
  #sent = 0;
  readonly #failures = { failed_joins: 0, dropped_members: 0, refused_messages: 0 };

  joined(tookMs: number): void {
    this.#joinMs.push(tookMs);
  }

  sent(): void {
    this.#sent++;
  }

  received(tookMs: number): void {
    this.#relayMs.push(tookMs);
  }

  failed(cause: Exclude<keyof ErrorCounts, "lost_messages">): void {
    this.#failures[cause]++;
  }

  errorCounts(): ErrorCounts {
    return { ...this.#failures, lost_messages: this.#sent - this.#relayMs.length };
  }

  report(seconds: number): TallyReport {
    return {
      join_p50_ms: percentile(this.#joinMs, 50),
      join_p99_ms: percentile(this.#joinMs, 99),
      relay_p50_ms: percentile(this.#relayMs, 50),
      relay_p99_ms: percentile(this.#relayMs, 99),
      messages_per_s: Math.round(this.#relayMs.length / seconds),
      errors: Object.values(this.errorCounts()).reduce((sum, count) => sum + count),
    };
  }
}

/** Returns the nearest-rank percentile to three decimals, or 0 if there are no values. */
function percentile(values: readonly number[], percent: number): number {
  const sorted = values.toSorted((a, b) => a - b);
  const value = sorted[Math.max(0, Math.ceil(percent / 100 * sorted.length) - 1)] ?? 0;
  return Math.round(value * 1_000) / 1_000;
}
