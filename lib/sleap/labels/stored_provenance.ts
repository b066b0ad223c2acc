/** Reads the provenance that sleap-nn writes into a pose file. */

import { Dataset, type File, Group } from "h5wasm/node";
import { jsonMembers } from "./tables/core/python_text.ts";
import { stringAttribute, textsIn } from "./training_package/label_texts.ts";

/** Returns each entry as JSON. Newer files keep them apart from the rest of their metadata. */
export function storedProvenance(file: File): Map<string, string> {
  const entry = (name: string) => file.keys().includes(name) ? file.get(name) : null;
  const stored = entry("provenance_json");
  if (stored instanceof Dataset) return jsonMembers(textsIn(stored)[0] ?? "");
  const group = entry("metadata");
  const metadata = group instanceof Group ? stringAttribute(group, "json") : undefined;
  return jsonMembers(jsonMembers(metadata ?? "").get("provenance") ?? "");
}
