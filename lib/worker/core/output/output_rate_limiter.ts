/**
 * Rate-limits a trainer's log lines and counts those it drops. It is a token bucket whose refill
 * rate falls as a total budget is spent. After a gap, a line is released together with the lines
 * before it, so that a traceback stays in one piece.
 */

import { type Instant, msBetween, SECOND_MS } from "../../../base/time.ts";

/** Bucket size. Higher: a flood costs more; lower: long tracebacks are cut. */
const BURST_CHARACTERS = 1024 * 1024;
/**
 * Initial refill rate. Higher: the log fills sooner; lower: a merely verbose trainer loses lines.
 */
const CHARACTERS_PER_S = 16 * 1024;
/**
 * Total budget. The refill rate is proportional to what remains of it. Higher: a larger event log;
 * lower: a long training's log becomes sparse.
 */
const TOTAL_CHARACTERS = 32 * 1024 * 1024;
/** Minimum refill rate, 1.4 MB a day. Higher: weeks of log are larger; lower: longer gaps. */
const LOWEST_CHARACTERS_PER_S = 16;
/** Overhead per line: its sequence number, message envelope and log entry. */
const LINE_CHARACTERS = 128;
/** Number of recent lines buffered while throttled. A trainer prints why it failed last. */
const LAST_LINES = 50;
/** How long throttled lines are batched. Higher: the log stalls; lower: it shows isolated lines. */
const GATHER_MS = SECOND_MS;

export class OutputRateLimiter {
  #tokens = BURST_CHARACTERS;
  #budget = TOTAL_CHARACTERS;
  #at: Instant;
  #flushedAt: Instant;
  /** Number of dropped lines, not counting the buffered ones. */
  #dropped = 0;
  #buffer: string[] = [];
  #bufferCost = 0;

  constructor(now: Instant) {
    this.#at = now;
    this.#flushedAt = now;
  }

  /** Returns the lines to report now: none, or `line` and buffered lines before it. */
  pass(line: string, now: Instant): string[] {
    this.#refill(now);
    this.#hold(line);
    if (this.#bufferCost > this.#tokens) {
      if (msBetween(this.#flushedAt, now) < GATHER_MS || costOf(line) > this.#tokens) {
        if (this.#buffer.length > LAST_LINES) this.#dropOldest();
        return [];
      }
      while (this.#bufferCost > this.#tokens) this.#dropOldest();
    }
    this.#tokens -= this.#bufferCost;
    this.#budget = Math.max(0, this.#budget - this.#bufferCost);
    this.#flushedAt = now;
    return this.end();
  }

  /** Flushes the buffered lines, after a notice of how many were dropped. */
  end(): string[] {
    const lines = this.#dropped === 0 ? this.#buffer : [notice(this.#dropped), ...this.#buffer];
    this.#dropped = 0;
    this.#buffer = [];
    this.#bufferCost = 0;
    return lines;
  }

  #refill(now: Instant): void {
    const rate = CHARACTERS_PER_S * (this.#budget / TOTAL_CHARACTERS);
    const seconds = Math.max(0, msBetween(this.#at, now)) / SECOND_MS;
    const earned = seconds * Math.max(LOWEST_CHARACTERS_PER_S, rate);
    this.#tokens = Math.min(BURST_CHARACTERS, this.#tokens + earned);
    this.#at = now;
  }

  #hold(line: string): void {
    this.#buffer.push(line);
    this.#bufferCost += costOf(line);
  }

  #dropOldest(): void {
    const line = this.#buffer.shift();
    if (line === undefined) return;
    this.#dropped++;
    this.#bufferCost -= costOf(line);
  }
}

function costOf(line: string): number {
  return line.length + LINE_CHARACTERS;
}

function notice(count: number): string {
  return `[${count} lines omitted: too much trainer output]`;
}
