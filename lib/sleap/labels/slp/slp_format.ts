/** Reads the version of an `.slp` file's format, and refuses a file that we would misread. */

import { Dataset, type File, Group } from "h5wasm/node";
import { stringsAttribute } from "./label_texts.ts";
import { LabelsUnsupported } from "./refusal.ts";

/** The first format that stores its tables as columns. sleap-io reads it from 0.10. */
export const COLUMN_FORMAT = 3;
/** The first format that we cannot read. A minor version announces what it needs as a feature. */
const FORMAT_LIMIT = 4;
/** The dataset with the skeletons of format 3, and the feature that announces it. */
export const SKELETONS_JSON = "skeletons_json";
const KNOWN_FEATURES: ReadonlySet<string> = new Set([SKELETONS_JSON]);
/** HDF5's own filters, such as gzip, have the IDs up to this one. The others need a plug-in. */
const BUILT_IN_FILTER_MAX = 6;
/** The names of features and filters are cut off here, because the file chooses them. */
const NAME_LENGTH_MAX = 200;

/** Returns the version of the format, or `undefined` if the file states none. */
export function slpFormat(file: File): number | undefined {
  return statedFormat(metadataGroup(file));
}

function statedFormat(metadata: Group | undefined): number | undefined {
  const attribute = metadata?.attrs["format_id"];
  const format = attribute?.metadata.total_size === 1 ? Number(attribute.value) : NaN;
  return Number.isNaN(format) ? undefined : format;
}

/**
 * Accepts any HDF5 file that is not an `.slp` file, such as a video.
 *
 * @throws {LabelsUnsupported} If its format, a feature that it requires or its compression is unsupported.
 */
export function requireSupportedFormat(file: File, path: string): void {
  const group = metadataGroup(file);
  const format = statedFormat(group);
  if (group === undefined || format === undefined) return;
  const advice =
    "Upgrade sleap-rtc if a newer release reads it, or save it in format 3.0 or earlier.";
  if (format >= FORMAT_LIMIT) {
    const version = Number.isInteger(format) ? format.toFixed(1) : format;
    throw new LabelsUnsupported(
      `${path} has SLEAP's format ${version}, which this release cannot read. ${advice}`,
    );
  }
  const unknown = stringsAttribute(group, "required_features")
    .filter((feature) => !KNOWN_FEATURES.has(feature));
  if (unknown.length > 0) {
    throw new LabelsUnsupported(
      `${path} requires features of SLEAP's format that this release cannot read: ` +
        `${
          quoted(unknown)
        }. Upgrade sleap-rtc if a newer release reads them, or save it without them.`,
    );
  }
  const filter = tableDatasets(file).flatMap(({ filters }) => filters)
    .find(({ id }) => id > BUILT_IN_FILTER_MAX);
  if (filter === undefined) return;
  throw new LabelsUnsupported(
    `${path} uses the compression ${quoted([filter.name || `HDF5 filter ${filter.id}`])}, which ` +
      "sleap-rtc cannot read. Save it again with gzip, or without compression.",
  );
}

function metadataGroup(file: File): Group | undefined {
  const group = file.keys().includes("metadata") ? file.get("metadata") : null;
  return group instanceof Group ? group : undefined;
}

/** Yields the lists, tables and columns, without the groups of embedded videos. */
function* tableDatasets(file: File): Generator<Dataset> {
  for (const name of file.keys().filter((key) => !/^video\d+$/.test(key))) {
    const entry = file.get(name);
    const members = entry instanceof Group
      ? entry.keys().map((key) => file.get(`${name}/${key}`))
      : [entry];
    yield* members.filter((member) => member instanceof Dataset);
  }
}

function quoted(names: readonly string[]): string {
  return names.map((name) => JSON.stringify(name)).join(", ").slice(0, NAME_LENGTH_MAX);
}
