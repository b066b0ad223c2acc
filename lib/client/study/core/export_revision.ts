/** Decides whether the export of an earlier release lacks some poses. */

import { EXPORT_REVISION, type ExportFormat } from "../../../sleap/runner/prediction_export.ts";
import type { Decision, Inventory } from "./inventory.ts";
import type { Version } from "./version_choice.ts";

/**
 * Only an export of unusual poses can lack some. The others stay current, so that an upgrade needs no
 * worker, and an older worker is still of use.
 *
 * @param source The version that has the export's poses. If it is unknown or unreadable, they may lack.
 */
export function* mayLackPoses(
  inventory: Inventory,
  { format, revision }: { readonly format: ExportFormat | undefined; readonly revision: number },
  source: Version | undefined,
): Decision<boolean> {
  if (revision >= EXPORT_REVISION || format === "csv") return false;
  const lossy = source && (yield* inventory.ifPresent("lossyFormats", source.path));
  return lossy?.some((one) => one === format) ?? true;
}
