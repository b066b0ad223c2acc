/** Says what a study's combined table is made from. */

import { tableName } from "./file_names.ts";
import type { StudyLedger, VideoClock } from "./ledger.ts";

/** The table of one recording, and the source of its times. */
export interface CombinedPart {
  readonly name: string;
  readonly sha256: string;
  readonly clock: VideoClock | undefined;
}

/** Returns the parts of a combined table of these recordings, and the digest that records them. */
export function combinedFrom(
  record: StudyLedger,
  names: readonly string[],
  digestOf: (text: string) => string,
): { parts: CombinedPart[]; basis: string } {
  const parts = names.flatMap((name): CombinedPart[] => {
    const sha256 = record.tables[tableName(name, "csv")]?.sha256;
    const { clock } = record.recordings[name] ?? {};
    return sha256 ? [{ name, sha256, clock: clock ?? undefined }] : [];
  });
  return { parts, basis: digestOf(JSON.stringify(parts.map(basisOf))) };
}

/** A part changes with its times. With an even rate, this is what version 0.5.0 has recorded. */
function basisOf({ name, sha256, clock }: CombinedPart): unknown[] {
  return [name, clock?.times ?? clock?.rate ?? null, sha256];
}
