/** The errors for label files that cannot be read or trained on. */

/** Machine-readable reasons for refusing a package. */
export type RefusalReason =
  | "no_such_file"
  | "not_a_file"
  | "not_readable"
  | "empty"
  | "not_hdf5"
  | "incomplete"
  | "not_sleap"
  | "no_labels"
  | "frames_elsewhere"
  | "frames_missing"
  | "picture_unreadable";

/** The default advice. */
const EXPORT_ADVICE =
  "Export a training package (`.pkg.slp`) in SLEAP: Predict → Export Labels Package";

/** Labels that cannot be read or written. The message gives the problem and the next step. */
export class LabelsRefused extends Error {
  override readonly name: string = "LabelsRefused";
}

/**
 * A file on which the HDF5 library has failed. The library may then be in any state. The file may be
 * intact, because the library cannot always tell damage from a disk that has stopped answering.
 */
export class LabelsDamaged extends LabelsRefused {
  override readonly name = "LabelsDamaged";
}

/** An intact file with a format, a feature or a compression that this release cannot read. */
export class LabelsUnsupported extends LabelsRefused {
  override readonly name = "LabelsUnsupported";
}

/** A file that is not a training package. The message gives the problem and the next step. */
export class PackageRefused extends LabelsRefused {
  override readonly name = "PackageRefused";
  readonly reason: RefusalReason;
  readonly path: string;
  /** What to do next. */
  readonly advice: string;

  constructor(
    reason: RefusalReason,
    path: string,
    options: { got: string; advice?: string; cause?: unknown },
  ) {
    const advice = options.advice ?? EXPORT_ADVICE;
    super(
      `Cannot use ${path} as SLEAP labels: ${options.got}. ${advice}.`,
      options.cause === undefined ? undefined : { cause: options.cause },
    );
    this.reason = reason;
    this.path = path;
    this.advice = advice;
  }
}
