/** Tracks a server's memory over time and decides whether it is growing. */

/** The analysis of a memory curve, in MB (10⁶ bytes). */
export interface MemoryReport {
  /** The median of each 30 s interval. */
  readonly curve_mb: readonly number[];
  /** The Theil–Sen slope after the warm-up, which is robust against single peaks. */
  readonly slope_mb_per_min: number;
  /** Medians of the first and the last third of the time after the warm-up. */
  readonly first_third_mb: number;
  readonly last_third_mb: number;
  readonly verdict: "flat" | "grows" | "too_short";
}

/** Length of one point of the curve. Higher: smooths out garbage collection. Lower: more detail. */
export const POINT_SECONDS = 30;
/** Points to ignore at the start, while the heap grows to its working size. */
const WARM_UP_POINTS = 4;
/** Minimum number of points after the warm-up for a verdict: four minutes. */
const POINTS_MIN = 8;
/**
 * The largest slope that counts as noise. It amounts to 430 MB a day, so longer runs are more
 * conclusive.
 */
const SLOPE_MB_PER_MIN_MAX = 0.3;
/** Maximum ratio of the last third to the first. */
const GROWTH_MAX = 1.05;

/** Memory samples, grouped into points. */
export class MemoryCurve {
  readonly #points: number[][] = [];

  /** Records a sample taken `afterSeconds` after the start. */
  record(megabytes: number, afterSeconds: number): void {
    const index = Math.floor(afterSeconds / POINT_SECONDS);
    while (this.#points.length <= index) this.#points.push([]);
    this.#points[index]?.push(megabytes);
  }

  /** The largest sample, or 0 if there are none. */
  get peakMb(): number {
    return Math.max(0, ...this.#points.flat());
  }

  report(): MemoryReport {
    const curve = this.#points.filter((point) => point.length > 0).map(median);
    const settled = curve.slice(WARM_UP_POINTS);
    const third = Math.ceil(settled.length / 3);
    const first = median(settled.slice(0, third));
    const last = median(settled.slice(-third));
    const slope = median(slopesOf(settled)) * 60 / POINT_SECONDS;
    const isFlat = slope <= SLOPE_MB_PER_MIN_MAX && last <= first * GROWTH_MAX;
    return {
      curve_mb: curve.map(rounded),
      slope_mb_per_min: rounded(slope),
      first_third_mb: rounded(first),
      last_third_mb: rounded(last),
      verdict: settled.length < POINTS_MIN ? "too_short" : isFlat ? "flat" : "grows",
    };
  }
}

/** Returns the slope between every pair of points, per point. */
function slopesOf(values: readonly number[]): number[] {
  return values.flatMap((value, at) =>
    values.slice(at + 1).map((later, index) => (later - value) / (index + 1))
  );
}

/** Returns 0 for an empty list. */
function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = sorted.length / 2;
  return ((sorted[Math.ceil(middle) - 1] ?? 0) + (sorted[Math.floor(middle)] ?? 0)) / 2;
}

function rounded(value: number): number {
  return Math.round(value * 100) / 100;
}
