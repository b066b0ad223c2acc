/** Reads and compares the sources of the names that the inventory declares. */

import { z } from "zod";
import { pythonOutput } from "../system/harness/paced_sleap_nn.ts";
import PROGRAM from "./upstream_sources.py" with { type: "text" };

const sourcesSchema = z.object({
  versions: z.record(z.string(), z.string()),
  /** For each feature that may apply, a digest of each name's source, or null if it is missing. */
  features: z.record(z.string(), z.record(z.string(), z.string().nullable())),
});
export type UpstreamSources = z.infer<typeof sourcesSchema>;

export interface SourceChange {
  readonly name: string;
  readonly state: "changed" | "missing";
  /** Those that patch it or depend on it. */
  readonly features: readonly string[];
}

export async function readUpstreamSources(python: string): Promise<UpstreamSources> {
  return sourcesSchema.parse(JSON.parse(await pythonOutput(python, "-c", PROGRAM)));
}

export function sourceChanges(tested: UpstreamSources, candidate: UpstreamSources): SourceChange[] {
  const changes = new Map<string, SourceChange>();
  for (const [feature, digests] of Object.entries(candidate.features)) {
    for (const [name, digest] of Object.entries(digests)) {
      if (digest !== null && digest === tested.features[feature]?.[name]) continue;
      const features = [...changes.get(name)?.features ?? [], feature];
      changes.set(name, { name, state: digest === null ? "missing" : "changed", features });
    }
  }
  return [...changes.values()];
}
