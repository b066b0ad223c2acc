/** Schedules events in virtual time, so that every run is reproducible. */

/**
 * Milliseconds since the simulation began. Only the simulator knows this time: the simulated code
 * reads a monotonic clock or the date, which have other origins.
 */
export type SimTime = number;

interface Event {
  readonly at: SimTime;
  readonly sequence: number;
  readonly action: () => void;
}

/** A priority queue of events, ordered by time and then by scheduling order. */
export class Timeline {
  readonly #heap: Event[] = [];
  #now: SimTime = 0;
  #sequence = 0;

  /** The virtual time in milliseconds. */
  get now(): SimTime {
    return this.#now;
  }

  /** The number of pending events. */
  get size(): number {
    return this.#heap.length;
  }

  /** Schedules `action`. A time in the past means now. */
  at(at: SimTime, action: () => void): void {
    this.#push({ at: Math.max(at, this.#now), sequence: this.#sequence++, action });
  }

  after(delayMs: number, action: () => void): void {
    this.at(this.#now + delayMs, action);
  }

  /** Runs events up to `until`, and stops early if `goOn` returns false. */
  run(until: SimTime, goOn: () => boolean = () => true): void {
    while (goOn()) {
      const next = this.#heap[0];
      if (next === undefined || next.at > until) {
        this.#now = Math.max(this.#now, until);
        return;
      }
      this.#pop();
      this.#now = next.at;
      next.action();
    }
  }

  #push(event: Event): void {
    const heap = this.#heap;
    let index = heap.length;
    heap.push(event);
    while (index > 0) {
      const above = (index - 1) >> 1;
      const parent = heap[above];
      if (parent === undefined || !before(event, parent)) break;
      heap[index] = parent;
      index = above;
    }
    heap[index] = event;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let index = 0;
    for (;;) {
      const left = 2 * index + 1;
      const one = heap[left];
      const other = heap[left + 1];
      if (one === undefined) break;
      const below = other !== undefined && before(other, one) ? left + 1 : left;
      const child = heap[below];
      if (child === undefined || !before(child, last)) break;
      heap[index] = child;
      index = below;
    }
    heap[index] = last;
  }
}

function before(one: Event, other: Event): boolean {
  return one.at !== other.at ? one.at < other.at : one.sequence < other.sequence;
}
