/**
 * Renames a prediction's analysis files as sleap-nn would. Workers number them, as SLEAP's GUI
 * does.
 */

/** The analysis files of one output. */
export class AnalysisNames {
  readonly #stem: string;
  readonly #videos: readonly string[];

  /**
   * @param stem The output's name without `.slp` or `.predictions.slp`.
   * @param videos The name of each video. They come from the input, so a worker cannot choose them.
   */
  constructor(stem: string, videos: readonly string[]) {
    this.#stem = stem;
    this.#videos = videos;
  }

  /** Every name that sleap-nn may give, depending on which videos have predictions. */
  get possible(): string[] {
    const parts = this.#videos.flatMap((video, index) => [`.${video}`, `.${video}_${index}`]);
    return (this.#videos.length === 0 ? [] : ["", ...this.#videos.length > 1 ? parts : []])
      .map((part) => this.#nameOf(part));
  }

  /**
   * Returns sleap-nn's name for each numbered analysis file among `names`.
   *
   * @example
   * ```ts
   * import { equal } from "node:assert/strict";
   * const names = ["out.000_left.analysis.h5", "out.001_right.analysis.h5"];
   * const renamed = new AnalysisNames("out", ["left", "right"]).renames(names);
   * equal(renamed.get("out.000_left.analysis.h5"), "out.left.analysis.h5");
   * ```
   */
  renames(names: readonly string[]): Map<string, string> {
    const files = names.flatMap((name) => {
      const index = Number(/^\.(\d+)_.*\.analysis\.h5$/.exec(name.slice(this.#stem.length))?.[1]);
      const video = this.#videos[index];
      return video === undefined ? [] : [{ name, index, video }];
    });
    return new Map(files.map(({ name, index, video }) => {
      const isShared = files.filter((other) => other.video === video).length > 1;
      const part = isShared ? `.${video}_${index}` : `.${video}`;
      return [name, this.#nameOf(files.length === 1 ? "" : part)];
    }));
  }

  #nameOf(part: string): string {
    return `${this.#stem}${part}.analysis.h5`;
  }
}
