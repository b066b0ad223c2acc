/** Proposes a video for poses that no record ties to one. Only the user can confirm the pair. */

import { basename, dirname, join } from "node:path";
import { ancestorsOf, commonFolder } from "../../os/platform/paths.ts";
import { nameOf } from "../../sleap/runner/foreign_path.ts";
import type { PoseOutline } from "../../sleap/labels/core/pose_outline.ts";
import { isVideoName, likeness, spellingKey } from "./core/file_names.ts";
import type { PoseFile, Scan } from "./core/scan.ts";
import { ifPresent, type StudyDisk } from "./study_disk.ts";
import { locate } from "./video_search.ts";

type Pairing = Pick<PoseFile, "linkedVideo" | "misfitVideo">;

export class VideoPairing {
  readonly #disk: StudyDisk;
  readonly #folders: Scan["folders"];
  #byName: ReadonlyMap<string, string[]> | undefined;

  constructor(disk: StudyDisk, folders: Scan["folders"]) {
    this.#disk = disk;
    this.#folders = folders;
  }

  /**
   * Returns the first of these videos that is long enough, and has the length that the file records:
   *
   *     D:/rig/a.mp4      the path that the file stores, or its end near the file
   *     videos/a.mp4      a video of that name anywhere in the study
   *     videos/rat7.mp4   the video after which the file is named, as in rat7.mp4.predictions.slp
   */
  async propose(path: string, stored: string, outline: PoseOutline): Promise<Pairing> {
    const candidates = [
      await locate(this.#disk, { path: stored }, dirname(path)),
      this.#nearest(nameOf(stored), path, stored),
      this.#nearest(basename(path).replace(/(\.predictions)?\.slp$/i, ""), path, stored),
    ].filter((one) => one !== undefined);
    for (const video of new Set(candidates)) {
      if (await this.#fits(video, outline)) return { linkedVideo: video };
    }
    return { linkedVideo: undefined, misfitVideo: candidates[0] };
  }

  /** Returns `undefined` if two videos of that name are equally near. */
  #nearest(name: string, path: string, stored: string): string | undefined {
    const videos = (this.#byName ??= this.#index()).get(spellingKey(name)) ?? [];
    const depthOf = (video: string) =>
      ancestorsOf(commonFolder([dirname(video), dirname(path)]) ?? "").length;
    let best = videos;
    for (const scoreOf of [depthOf, (video: string) => likeness(video, stored)]) {
      const byScore = Map.groupBy(best, scoreOf);
      best = byScore.get(Math.max(...byScore.keys())) ?? [];
    }
    return best.length === 1 ? best[0] : undefined;
  }

  /** Lists each video with and without its extension. */
  #index(): Map<string, string[]> {
    const byName = new Map<string, string[]>();
    for (const [folder, names] of this.#folders) {
      for (const name of names.values().filter((one) => isVideoName(one) && !one.startsWith("."))) {
        for (const key of [name, name.replace(/\.\w+$/, "")]) {
          byName.getOrInsert(spellingKey(key), []).push(join(folder, name));
        }
      }
    }
    return byName;
  }

  /** A video that states no length contradicts nothing. */
  async #fits(video: string, { frames, videoFrames }: PoseOutline): Promise<boolean> {
    const lengths = await ifPresent(this.#disk.videoLengths(video)) ?? [];
    return lengths.length === 0 ||
      lengths.some((length) => videoFrames === null ? frames <= length : videoFrames === length);
  }
}
