/** Tests which job `review` and `results` take without an argument. */

import { deepEqual } from "node:assert/strict";
import { cpSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import type { JobId } from "../../../lib/base/id.ts";
import { LocalJobs } from "../../../lib/api/local_jobs.ts";
import { newJobId } from "../../../lib/os/random_ids.ts";
import { borrowResultReader } from "../../../lib/sleap/labels/result_reader.ts";
import { ROOM } from "../../signaling/rooms/rooms_world.ts";
import { withFolder } from "../../support/condition.ts";
import { Laptop } from "./study_scene.ts";

Deno.test("the last job is that of the study in which a command runs", () =>
  withFolder(async (folder) => {
    await using _reader = borrowResultReader();
    const at = (name: string) => join(folder, "lab/people", name);
    const laptop = new Laptop(join(folder, "home"));
    let submitted_at_ms = 0;
    function submit(kind: "track" | "train", input: string, output: string): JobId {
      const id = newJobId();
      const files = [{ path: at(input), bytes: 1, modified: null, fingerprint: "", sha256: null }];
      const request_facts = {
        submitted_at: "",
        sleap_rtc_version: "1",
        options: { kind },
        worker_videos: [],
        inputs: { files },
        models: { files: [] },
        videos: { files: [] },
      };
      submitted_at_ms++;
      laptop.store.addTask(
        {
          version: 1,
          job_id: id,
          room_id: ROOM,
          run_name: "run",
          submitted_at_ms,
          is_batch: false,
        },
        { id, name: input, package: at(input), output_folder: at(output), request_facts },
      );
      return id;
    }
    async function track(study: string): Promise<JobId> {
      const videoPath = at(`${study}/videos/a.mp4`);
      const taskId = submit("track", `${study}/videos/a.mp4`, `${study}/results`);
      await laptop.track(at(`${study}/results/a`), study, { videoPath, taskId, isBare: true });
      return taskId;
    }
    const last = async (name: string, kind: "prediction" | "any", home = "home") => {
      mkdirSync(at(name), { recursive: true });
      return await new LocalJobs(join(folder, home), () => {}).lastJob(at(name), kind);
    };
    const flies = await track("flies");
    const training = submit("train", "flies/labels.slp", "models/flies");
    const mice = await track("mice");

    deepEqual(await last("flies", "prediction"), { home: at("flies"), job: flies });
    deepEqual(await last("flies", "any"), { home: at("flies"), job: training });
    deepEqual(await last("notes", "prediction"), { job: mice });
    await laptop.tables(at("flies"));
    deepEqual(await last("flies/tables", "prediction"), { home: at("flies"), job: flies });
    cpSync(at("flies"), at("copy"), { recursive: true });
    deepEqual(await last("copy", "any"), { home: at("copy"), job: flies });
    deepEqual(await last("mice", "any", "colleague"), { home: at("mice"), job: undefined });
  }));
