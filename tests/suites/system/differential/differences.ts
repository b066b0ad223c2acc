/** The deliberate differences from sleap-nn that the comparison allows. The manual lists the same. */

/** Each is named as in `docs/sleap.md`. */
export const DIFFERENCES = [
  "Frame numbers",
  "Video length",
  "Picture order",
  "Result names",
  "Existing files",
  "Exports",
  "Missing exports",
  "Provenance",
  "Worker settings",
  "Frame cache",
  "Resumed trainings",
  "Fixed values",
  "One data set",
  "Empty frames",
  "Grey and colour",
  "Packed videos",
  "Several checkpoints",
  "Norpix videos",
  "HDF5 axes",
  "`track` in the drop-in",
  "Predictions in the drop-in",
  "`sleap-track` in the drop-in",
  "Frames without animals",
  "`sleap-train` in the drop-in",
] as const;
/** One of them. */
export type Difference = typeof DIFFERENCES[number];
