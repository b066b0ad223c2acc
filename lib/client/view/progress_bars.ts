/** Collapses the progress bars in a log, which has a line for each time that one was drawn. */

/** The text before the progress, in a bar of tqdm or rich and in sleap-nn's JSON reports. */
const BAR = /^(.{0,600}?)(?:\d+%\||\| +\| \d+\/\?|\{"n_processed"|Predicting\.\.\. .*\d\/\d)/;
/** Bars that are held back. Lower: the bars of parallel tasks repeat. */
const BARS_MAX = 16;

/** Keeps only the last state of each bar between two lines of text. */
export class ProgressBars {
  /** By the text before the progress. The least recently drawn comes first. */
  readonly #bars = new Map<string, string>();

  /** The bars that are held back, because they may still change. They end the log. */
  get open(): string[] {
    return [...this.#bars.values()];
  }

  /** Takes the next line, and returns the lines that can no longer change. */
  push(line: string): string[] {
    const name = BAR.exec(line)?.[1]?.trim();
    if (name !== undefined) {
      this.#bars.delete(name);
      this.#bars.set(name, line);
    } else if (this.#bars.size > 0 && line.trim() === "") return [];
    const closed = [...this.#bars].slice(0, name === undefined ? undefined : -BARS_MAX);
    for (const [name] of closed) this.#bars.delete(name);
    return [...closed.map(([, bar]) => bar), ...name === undefined ? [line] : []];
  }
}
