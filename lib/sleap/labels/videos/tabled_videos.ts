/** Asks the record of a study where its last export has found the videos that were tracked. */

import { extname, join } from "node:path";
import { z } from "zod";
import { probe } from "../../../os/disk/probe.ts";
import { ancestorsOf } from "../../../os/platform/paths.ts";
import { decodeJson } from "../../../protocol/decoding/decode.ts";
import { TABLES_RECORD } from "../../runner/result_files.ts";

const recordSchema = z.object({
  recordings: z.record(z.string(), z.object({ video: z.string() })),
});

/**
 * Maps the paths at which videos were tracked to those that their tables are named after. These are only
 * candidates, because another video may have had such a path before.
 */
export async function tabledVideos(folder: string): Promise<Map<string, string[]>> {
  const places = new Map<string, string[]>();
  for (const home of ancestorsOf(folder)) {
    const path = join(home, TABLES_RECORD);
    if ((await probe(path)).state !== "present") continue;
    const record = decodeJson(await Deno.readTextFile(path), recordSchema);
    for (const [name, { video }] of Object.entries(record.ok ? record.value.recordings : {})) {
      places.set(video, [...places.get(video) ?? [], join(home, name + extname(video))]);
    }
    break;
  }
  return places;
}
