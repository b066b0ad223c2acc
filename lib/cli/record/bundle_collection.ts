/**
 * Collects the contents of a support bundle. It copies no whole file, and never reads a job's
 * configuration or output.
 */

import { jobsFolderIn } from "../../settings/setting.ts";
import { LocalJobs } from "../../api/local_jobs.ts";
import { diagnose } from "../../doctor/diagnosis.ts";
import { withSharedName } from "../../protocol/job/shared_name.ts";
import { readLedger } from "../../remote/record/room_ledger.ts";
import { fetchTimelines } from "../../remote/record/timeline_fetch.ts";
import { discoverWorkers } from "../../remote/room/discovery.ts";
import type { LinkedOptions } from "../../remote/room/linked_session.ts";
import { readTimelines } from "../../files/record/timeline_file.ts";
import { installationFolder, loadConfig } from "../../settings/config.ts";
import { roomAccess } from "../room/owned_room.ts";
import { withRoomLinks } from "../room/room_links.ts";
import type { Io } from "../terminal/io.ts";
import { shownSettings, SupportBundle } from "./bundle.ts";
import { withoutFileNames } from "./file_names.ts";
import type { RecordFlags } from "./ledger_access.ts";

/** Maximum number of ledger records. The newest are kept. */
const LEDGER_RECORDS_MAX = 200;
/** Variables whose values a trainer or a library may have repeated in an error. */
const SECRET_VARIABLES = [
  "SLEAP_RTC_INVITE",
  "SLEAP_RTC_ROOM_TOKEN",
  "SLEAP_RTC_ROOM_SECRET",
  "SLEAP_RTC_WEBHOOK",
  "WANDB_API_KEY",
  "HF_TOKEN",
  "AWS_SECRET_ACCESS_KEY",
  "AWS_SESSION_TOKEN",
];

/**
 * Collects every part that is available.
 *
 * @param version Describes this program and its machine.
 * @throws The interruption's reason, if interrupted.
 */
export async function collectBundle(
  flags: RecordFlags & { readonly offline: boolean },
  io: Io,
  version: (io: Io) => Promise<unknown>,
): Promise<SupportBundle> {
  const bundle = new SupportBundle(io.interruption());
  const home = installationFolder(io.env);
  bundle.withhold(SECRET_VARIABLES.map((name) => io.env(name)));
  await bundle.add("made_at", () => new Date());
  await bundle.add("version", () => version(io));
  await bundle.add("settings", async () => {
    const config = await loadConfig({}, io.env);
    bundle.withhold([config.get("token")?.value, config.get("secret")?.value]);
    bundle.withhold([config.get("worker.webhook")?.value]);
    bundle.withhold(config.get("ice_servers")?.value.map(({ credential }) => credential) ?? []);
    return shownSettings(config);
  });
  await bundle.add("jobs", () => sentJobs(home));
  const room = await bundle.attempt("the room", () => roomAccess(flags, io));
  bundle.withhold([room?.token, room?.secret]);
  bundle.addTimeline(
    await bundle.attempt("timeline", () => readTimelines(home, room?.roomId)) ?? [],
  );
  if (room === undefined || flags.offline) return bundle;
  if (!flags.json) io.err("Checking the connection and contacting the room's workers");
  const ask = (options: LinkedOptions) => askRoom(bundle, home, options);
  await bundle.attempt("the room", () => withRoomLinks(room, flags, io, ask));
  return bundle;
}

function sentJobs(home: string): unknown {
  const unreadable: string[] = [];
  const records = new LocalJobs(jobsFolderIn(home), (why) => unreadable.push(why)).runs();
  const sent = records.map(({ job_id, worker, started_at_ms, standing }) => (
    { job_id, worker, started_at_ms, standing }
  ));
  return { sent, unreadable: unreadable.map(withoutFileNames) };
}

async function askRoom(bundle: SupportBundle, home: string, options: LinkedOptions): Promise<void> {
  await bundle.add("doctor", () => Array.fromAsync(diagnose(options, undefined)));
  // If the server cannot be reached, this throws, and the rest is not tried.
  const { list } = await discoverWorkers(options.room, {}, options);
  await bundle.add("room", () => list);
  await bundle.add("ledger", async () => {
    const { records } = await readLedger(home, options);
    return records.toSorted((one, other) => other.written_at_ms - one.written_at_ms)
      .slice(0, LEDGER_RECORDS_MAX)
      .map((record) => record.kind === "run" ? withSharedName(record) : record);
  });
  const { entries, missing } = await fetchTimelines(options);
  bundle.addTimeline(entries, missing);
}
