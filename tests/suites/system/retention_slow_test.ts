/**
 * Tests the retention of an undownloaded model: `clean`, and a record from protocol 1.
 */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { JobRecords } from "../../../lib/results/job_records.ts";
import { eventually } from "../../support/condition.ts";
import { endsWith, onStage } from "./harness/stage.ts";

Deno.test("e2e: a model is kept until it is fetched, also under a short worker id", () =>
  onStage("auto", async (stage) => {
    const run = async (...args: string[]) => (await endsWith(stage.lab.start(args), 0)).stdout;
    const trainer = ["--runner", "demo", "--keep-results-days", "30d"];
    const { peerId, program } = await stage.worker("box", trainer);
    const client = stage.train(await stage.package(), ["--runner", "demo", "--epochs", "2"]);
    await endsWith(client, 0);
    const id = String(client.lines.find(({ event }) => event === "started")?.["job_id"]);

    // Protocol 1 used short ids, had no tasks and did not record downloads.
    const home = join(stage.folder, "home");
    const job = join(home, "workers", peerId, "jobs", id);
    const marker = join(job, "fetched");
    const recorded = () =>
      eventually("the download's record", () => existsSync(marker) || undefined);
    await recorded();
    await program.end();
    await Deno.remove(marker);
    for (const folder of [join(home, "jobs"), join(home, "workers", peerId)]) {
      await Deno.remove(join(folder, "tasks"), { recursive: true });
    }
    await stage.worker("box", trainer);
    const { run: followed } = new JobRecords(join(home, "jobs")).notesOn(jobIdSchema.parse(id));
    ok(followed?.package);
    const { home: _results, ...record } = followed;
    await Deno.remove(join(home, "jobs", "records"), { recursive: true });
    await Deno.writeTextFile(
      join(home, "jobs", `${id}.json`),
      JSON.stringify({ ...record, version: 1, worker: peerId.slice(0, -10) }),
    );

    const { jobs: [listed] } = JSON.parse(await run("jobs", "--json"));
    deepEqual([listed.worker, listed.expires_at_ms], [peerId, null]);
    const { folders: [{ unfetched: [kept] }] } = JSON.parse(await run("clean", "--json"));
    equal(kept.job_id, id);

    await run("results", id, "--output", "again");
    const model = (folder: string) => Deno.readTextFile(join(folder, "best_model.json"));
    equal(await model(join(stage.folder, "again")), await model(stage.results));
    await recorded();
    await run("clean");
    ok(!existsSync(job));
    // The worker still lists this input in its cache, which `clean` has emptied.
    await run("train", followed.package, "--runner", "demo", "--epochs", "1", "--output", "next");

    // A second computer comes too late for results that were downloaded and cleaned up.
    const { jobs }: { jobs: { job_id: string }[] } = JSON.parse(await run("jobs", "--json"));
    const nextId = jobs.find(({ job_id }) => job_id !== id)?.job_id ?? "";
    const next = join(dirname(job), nextId);
    await eventually("the next download", () => existsSync(join(next, "fetched")) || undefined);
    await run("clean");
    for (const command of ["follow", "results"]) {
      const desktop = { SLEAP_RTC_HOME: join(stage.folder, "desktop") };
      const { stderr } = await endsWith(stage.lab.start([command, nextId], desktop), 6);
      match(stderr, /were downloaded earlier, and the workers have since deleted them/);
    }
  }));
