/** Converts between frame numbers and the times at which a video shows them. Pure. */

/** Returns the frame that starts nearest to `seconds`, because browsers round a frame's time. */
export function frameStartingAt(times: Float64Array, seconds: number): number {
  let low = 0;
  let high = times.length - 1;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (seekTime(times, middle) < seconds) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns the middle of a frame's interval, where rounding cannot select its neighbour. */
export function seekTime(times: Float64Array, frame: number): number {
  const start = times[frame] ?? 0;
  const end = times[frame + 1] ?? 2 * start - (times[frame - 1] ?? start);
  return (start + end) / 2;
}
