/** Classifies the notes for the user, so that a front end can choose which ones to show. */

/** The warnings whose text differs for each input of a batch. */
export type InputNoteKind = "tracks_replaced" | "labels_left_out" | "video_lookup" | "linked_input";

/**
 * A `detail` needs no action, and a command prints it only with `--verbose` or `--dry-run`. Every
 * other note is printed, also one without a kind.
 */
export type NoteKind = "detail" | InputNoteKind;

/** A sentence for the user. */
export interface UserNote {
  readonly text: string;
  readonly kind?: NoteKind | undefined;
}

/** Receives the notes for the user. */
export type NoteListener = (text: string, kind?: NoteKind) => void;

/** Returns a note that needs no action. */
export function detail(text: string): UserNote {
  return { text, kind: "detail" };
}

/** Returns a note that is always printed. */
export function notice(text: string): UserNote {
  return { text };
}

/** Passes each note to `tell`. */
export function tellAll(notes: readonly UserNote[], tell: NoteListener): void {
  for (const { text, kind } of notes) tell(text, kind);
}
