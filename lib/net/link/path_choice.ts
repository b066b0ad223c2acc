/**
 * Bookkeeping for path selection: which paths of a link are open, selected or finished, and which
 * to use next.
 */

import { FrameError } from "./framing.ts";
import type { LinkOptions } from "./lifecycle/link.ts";
import type { Path } from "./path.ts";

export class PathChoice {
  /** Open paths that this side has not selected or discarded yet. */
  readonly #proposed = new Set<Path>();
  /** Paths that the offerer has selected and that are still open. */
  readonly #chosen = new Set<Path>();
  /** Paths on which the peer has sent LAST. */
  readonly #finished = new Set<Path>();
  /** A path that the peer has selected and this side has not switched to yet. */
  #pending: Path | undefined;
  /** Whether any frame has arrived, which confirms the first selection. */
  #isAnswered = false;

  /** Paths on which the peer has sent LAST. */
  get finished(): ReadonlySet<Path> {
    return this.#finished;
  }

  /** Adds an open path as a candidate. */
  propose(path: Path): void {
    this.#proposed.add(path);
  }

  /**
   * Selects a path that is better than the current one, and discards worse ones. Returns
   * `undefined` if there is none, or if the peer may not have completed the previous selection:
   * over a faster path it could otherwise see two selections in reverse order.
   */
  next(isBetter: (path: Path) => boolean): Path | undefined {
    // The old path is forgotten only after the peer has left it too.
    if (this.#chosen.size > 1 || (this.#chosen.size === 1 && !this.#isAnswered)) return undefined;
    for (const path of this.#proposed) {
      this.#proposed.delete(path);
      if (isBetter(path)) {
        this.#chosen.add(path);
        return path;
      }
      path.leave();
    }
    return undefined;
  }

  /**
   * Records the offerer's selection of `path`. Over a faster path, it can arrive before the
   * previous switch has completed.
   *
   * @throws {FrameError} If we are the offerer, the path was selected before, or another selection
   *   is pending. Each would make us send an answer.
   */
  choose(path: Path, role: LinkOptions["role"]): void {
    if (role === "offerer") {
      throw new FrameError("Only the peer that opened the connection may choose a path");
    }
    if (this.#chosen.has(path)) throw new FrameError("The same path was chosen twice");
    if (this.#pending !== undefined) {
      throw new FrameError("Two paths were chosen at the same time");
    }
    this.#chosen.add(path);
    this.#pending = path;
  }

  /** Returns and clears the peer's pending selection. */
  follow(): Path | undefined {
    const path = this.#pending;
    this.#pending = undefined;
    return path;
  }

  /** Records that the peer has sent LAST on `path`. */
  markFinished(path: Path): void {
    this.#finished.add(path);
  }

  /**
   * Records a frame on `path`. Returns whether it is the first on the link.
   *
   * @throws {FrameError} If the peer has already sent LAST there.
   */
  onFrame(path: Path): boolean {
    if (this.#finished.has(path)) throw new FrameError("Received a frame after the path ended");
    const isFirst = !this.#isAnswered;
    this.#isAnswered = true;
    return isFirst;
  }

  /** Removes a closed path. */
  forget(path: Path): void {
    for (const paths of [this.#proposed, this.#chosen, this.#finished]) paths.delete(path);
    if (this.#pending === path) this.#pending = undefined;
  }
}
