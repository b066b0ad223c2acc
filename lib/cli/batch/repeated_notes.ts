/** Keeps a note that many videos of a batch share from being printed for each of them. */

import type { InputNoteKind, NoteKind } from "../../base/note.ts";
import { someNames } from "../../text/name_list.ts";

/** Replaces the texts that name one input. */
const SUMMARIES: Readonly<Record<InputNoteKind, string>> = {
  tracks_replaced: "--tracking replaces the existing tracks in the results.",
  labels_left_out: "The results have only the selected frames, without any labels in other frames.",
  video_lookup: "Some videos were found at another path, or not found. --verbose lists each one.",
  linked_input: "Do not change large inputs on a mount until the job has finished.",
};

/** The first note of each sort is printed at once, because the user may want to interrupt the batch. */
export class RepeatedNotes {
  /** By the text that summarizes them. */
  readonly #videos = new Map<string, { readonly first: string; readonly others: Set<string> }>();

  /** Records a note about a video, and returns whether an earlier video had a note of this sort. */
  isRepeat(video: string, text: string, kind?: NoteKind): boolean {
    const summary = kind === undefined || kind === "detail" ? text : SUMMARIES[kind];
    const known = this.#videos.getOrInsert(summary, { first: video, others: new Set() });
    if (known.first !== video) known.others.add(video);
    return known.first !== video;
  }

  /** Returns one line for the repeats of each sort, and forgets all notes. */
  takeLines(): string[] {
    const lines = [...this.#videos].filter(([, { others }]) => others.size > 0)
      .map(([summary, { others }]) => `Also for ${someNames([...others])}: ${summary}`);
    this.#videos.clear();
    return lines;
  }
}
