/** Reads the provenance that SLEAP writes into a labels file. */

import { Dataset, type File, Group } from "h5wasm/node";
import { z } from "zod";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { jsonMembers } from "./tables/core/python_text.ts";
import { stringAttribute, textsIn } from "./slp/label_texts.ts";
import { withLabelsFile } from "./slp/labels_file.ts";

const partialSchema = z.object({ frames: z.int().min(0), frames_total: z.int().min(0) });

/** Returns the path from which SLEAP had opened the labels at `path` when it last saved them. */
export async function formerPath(path: string): Promise<string | undefined> {
  const provenance = await withLabelsFile(path, "r", storedProvenance);
  const decoded = decodeJson(provenance.get("filename") ?? "", z.string());
  return decoded.ok ? decoded.value : undefined;
}

/** Returns how many frames a stopped prediction has, by the mark of `partial_result.py`. */
export function partialFrames(file: File): { frames: number; total: number } | undefined {
  const decoded = decodeJson(storedProvenance(file).get("sleap_rtc_partial") ?? "", partialSchema);
  return decoded.ok
    ? { frames: decoded.value.frames, total: decoded.value.frames_total }
    : undefined;
}

/** Returns each entry as JSON. Newer files keep them apart from the rest of their metadata. */
export function storedProvenance(file: File): Map<string, string> {
  const entry = (name: string) => file.keys().includes(name) ? file.get(name) : null;
  const stored = entry("provenance_json");
  if (stored instanceof Dataset) return jsonMembers(textsIn(stored)[0] ?? "");
  const group = entry("metadata");
  const metadata = group instanceof Group ? stringAttribute(group, "json") : undefined;
  return jsonMembers(jsonMembers(metadata ?? "").get("provenance") ?? "");
}
