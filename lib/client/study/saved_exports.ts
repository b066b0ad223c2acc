/** Reads which exports of one file earlier jobs have saved, without looking at the rest of its study. */

import { basename } from "node:path";
import { readProvenance, trackingRecord } from "../../remote/run/provenance.ts";
import type { ExportPlace } from "../local/export_place.ts";
import { downloadedDigest, type SavedExport } from "./core/job_record.ts";
import { savedExports } from "./core/video_exports.ts";

export async function readSavedExports(place: ExportPlace): Promise<SavedExport[]> {
  const own = await readProvenance(place.record);
  const tracked = await trackingRecord(place.predictions);
  const downloaded = downloadedDigest(tracked, basename(place.predictions));
  return savedExports(place, { own, tracked, downloaded });
}
