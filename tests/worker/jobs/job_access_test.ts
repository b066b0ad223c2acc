/** Tests access to a real job service by a second computer, the room's owner, and a keeper. */

import { deepEqual, equal, match } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { WorkerStorage } from "../../../lib/files/jobs/worker_storage.ts";
import { mandateProof } from "../../../lib/protocol/job/mandate.ts";
import { invitedAs, selfOf } from "../../net/link/hello_self.ts";
import { MOVING_SPEC } from "../../protocol/job/mandate_scene.ts";
import { until } from "../../support/condition.ts";
import { type JobServiceLab, REQUEST, SPEC } from "./job_service_lab.ts";
import { jobServiceTests, ONE, OTHER, TWO, WAITS, WRITES } from "./job_service_scene.ts";

const test = jobServiceTests("job access");
const LAPTOP = invitedAs("ann", selfOf("laptop", "a", "client"));
const DESKTOP = invitedAs("ann", selfOf("desktop", "d", "client"));
const ROOM_OWNER = selfOf("office", "e", "client");
const KEEPER = invitedAs("gpus", selfOf("keeper", "f", "client"));
const MANDATED = { ...SPEC, run: MOVING_SPEC.run };
const PROOF = mandateProof(MOVING_SPEC.run.mandate, KEEPER.peerId);

function isFetched(lab: JobServiceLab): boolean {
  return existsSync(join(lab.jobFolder(ONE), "fetched"));
}

test("a second computer stops a job and downloads it", `${WRITES}; ${WAITS}`, async (lab) => {
  const laptop = await lab.client(LAPTOP);
  await laptop.run(ONE);
  await laptop.next("job_log");
  const desktop = await lab.client(DESKTOP);
  desktop.endJob("job_stop", ONE);
  await desktop.next("job_following");
  await Deno.writeTextFile(join(lab.jobFolder(ONE), "go"), "");
  equal((await desktop.next("job_done")).stopped_early, true);
  await lab.nextLife();
  await (await lab.client(DESKTOP)).fetch(ONE, join(lab.folder, "home"));
  await until("the results to count as fetched", () => isFetched(lab));
});

test("a second computer is told why results were removed", WRITES, async (lab) => {
  const laptop = await lab.client(LAPTOP);
  await laptop.run(ONE);
  await laptop.next("job_done");
  await lab.nextLife(async () => {
    const storage = new WorkerStorage(join(lab.folder, "worker"));
    for (const item of await storage.items()) if (item.job) await storage.remove(item, "expired");
  });
  for (const [self, reason] of [[DESKTOP, /are gone: expired/], [OTHER, /someone else/]] as const) {
    const client = await lab.client(self);
    client.follow(ONE, 0);
    match((await client.next("job_refused")).reason, reason);
  }
});

test(
  "the room's owner may only follow and cancel",
  `${WRITES}; ${WAITS}`,
  async (lab) => {
    const laptop = await lab.client(LAPTOP);
    await laptop.run(ONE);
    const owner = await lab.client(ROOM_OWNER);
    owner.follow(ONE, 0);
    equal((await owner.next("job_log")).text, "up");
    owner.endJob("job_stop", ONE);
    match((await owner.next("job_refused")).reason, /cannot stop it early/);
    owner.endJob("job_cancel", ONE);
    await laptop.next("job_cancelled");
    deepEqual(laptop.end.heard.flatMap((event) => event.type === "job_log" ? event.text : []), [
      "up",
      "[The room's owner cancelled this job]",
    ]);
    await laptop.run(TWO);
    await Deno.writeTextFile(join(lab.jobFolder(TWO), "go"), "");
    await laptop.next("job_done");
    owner.end.say({ type: "job_fetch", job_id: TWO });
    match((await owner.next("transfer_failed")).reason, /cannot .* download its results/);
  },
);

test("only a job's owner peeks, at regular files, which is no download", WRITES, async (lab) => {
  const laptop = await lab.client(LAPTOP);
  await laptop.run(ONE);
  await laptop.next("job_done");
  const live = (name: string) => join(lab.jobFolder(ONE), "live", name);
  const model = { name: "run", batches: [{ epoch: 0, batch: 4, loss: 0.5 }], previews: [0] };
  await Deno.writeTextFile(live("1.json"), JSON.stringify(model));
  await Deno.writeTextFile(live("1.train.0000.png"), "image");
  await Deno.symlink(join(lab.jobFolder(ONE), "job.json"), live("1.validation.0000.png"));
  await Deno.writeTextFile(join(lab.jobFolder(ONE), "output", "later.txt"), "no result");
  const peek = { type: "job_peek", request_id: REQUEST, job_id: ONE } as const;
  const preview = { model: 1, epoch: 0, split: "train" } as const;

  const desktop = await lab.client(DESKTOP);
  desktop.end.say(peek);
  const { models, results } = await desktop.next("job_peeked");
  deepEqual([models, results?.includes("best.ckpt")], [[model], true]);
  const parts = [
    [preview, 0, { size: 5, data: btoa("image") }],
    ["best.ckpt", 3, { size: 8, data: btoa("ghts\n") }],
    ["best.ckpt", 99, { size: 8, data: "" }],
    ["later.txt", 0, undefined],
    [{ ...preview, epoch: 1 }, 0, undefined],
  ] as const;
  for (const [file, offset, part] of parts) {
    desktop.end.say({ ...peek, file, offset });
    deepEqual((await desktop.next("job_peeked")).part, part);
  }
  desktop.end.say({ ...peek, file: { ...preview, split: "validation" } });
  match((await desktop.next("job_refused")).reason, /is a symlink/);
  for (const self of [ROOM_OWNER, OTHER]) {
    const client = await lab.client(self);
    client.end.say({ ...peek, file: preview });
    match((await client.next("job_refused")).reason, /belongs to someone else/);
  }
  equal(isFetched(lab), false);
});

test("jobs from another room or an earlier release stay private", WRITES, async (lab) => {
  const first = await lab.client();
  await first.run(ONE);
  await first.next("job_done");
  const owner = await lab.client(ROOM_OWNER);
  const cases = [[undefined, /can follow or cancel/], ["elsewhere", /someone else$/]] as const;
  for (const [room_id, reason] of cases) {
    const stored = JSON.stringify({ client_id: first.self.peerId, room_id });
    await Deno.writeTextFile(join(lab.jobFolder(ONE), "job.json"), stored);
    owner.end.say({ type: "job_fetch", job_id: ONE });
    match((await owner.next("transfer_failed")).reason, reason);
    await first.fetch(ONE, join(lab.folder, `home-${room_id}`));
  }
});

test(
  "a keeper has full access, and its download does not count as a delivery",
  `${WRITES}; ${WAITS}`,
  async (lab) => {
    const laptop = await lab.client(LAPTOP);
    await laptop.run(ONE, MANDATED);
    await laptop.next("job_log");
    const stop = { type: "job_stop", request_id: REQUEST, job_id: ONE } as const;
    const keeper = await lab.client(KEEPER);
    const thief = await lab.client(OTHER);
    keeper.end.say(stop);
    thief.end.say({ ...stop, proof: PROOF });
    for (const client of [keeper, thief]) {
      equal(
        (await client.next("job_refused")).code,
        "unknown_job",
      );
    }
    keeper.end.say({ ...stop, proof: PROOF });
    await keeper.next("job_following");
    await Deno.writeTextFile(join(lab.jobFolder(ONE), "go"), "");
    await keeper.next("job_done");
    await lab.nextLife();
    const again = await lab.client(KEEPER);
    again.end.say({ ...stop, type: "job_follow", after_sequence: 0, proof: PROOF });
    await again.next("job_done");
    await again.fetch(ONE, join(lab.folder, "copy"), PROOF);
    equal(await Deno.readTextFile(join(lab.folder, "copy", "files", "best.ckpt")), "weights\n");
    await lab.nextLife();
    equal(isFetched(lab), false);
  },
);

test("an abandoned download is a warning only if it is the owner's", WRITES, async (lab) => {
  const laptop = await lab.client(LAPTOP);
  await laptop.run(ONE, MANDATED);
  await laptop.next("job_done");
  await until("a free slot", () => lab.statuses.at(-1) === "available");
  await laptop.run(TWO);
  await laptop.next("job_done", TWO);
  const keeper = await lab.client(KEEPER);
  for (const [client, job_id, proof] of [[keeper, ONE, PROOF], [laptop, TWO, undefined]] as const) {
    client.end.say({ type: "job_fetch", job_id, proof });
    await client.next("transfer_offer");
    client.end.link.close("No longer needed");
  }
  await until("a warning", () => lab.warnings.length > 0);
  await lab.nextLife();
  deepEqual(lab.warnings, ["Cannot send the results: The connection to the client closed"]);
});

let seatJobs: string | undefined;
test("a keeper downloads from a pool's finished worker", WRITES, async (lab) => {
  const laptop = await lab.client(LAPTOP);
  await laptop.run(ONE, MANDATED);
  await laptop.next("job_done");
  await lab.nextLife(async () => {
    seatJobs = join(lab.folder, "seat");
    await Deno.rename(join(lab.folder, "worker", "jobs"), seatJobs);
  });
  await (await lab.client(KEEPER)).fetch(ONE, join(lab.folder, "copy"), PROOF);
  equal(await Deno.readTextFile(join(lab.folder, "copy", "files", "best.ckpt")), "weights\n");
}, { findJob: () => Promise.resolve(seatJobs) });
