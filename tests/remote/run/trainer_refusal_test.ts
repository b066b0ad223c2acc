/** Tests which workers a client passes over for their sleap-nn. */

import { deepEqual, match } from "node:assert/strict";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { trainerRefusals } from "../../../lib/remote/run/trainer_refusal.ts";
import { trainerProperties } from "../../../lib/sleap/runner/trainer_info.ts";
import { worker } from "../../cli/watch/top_stage.ts";

const JOB: JobSpec = { kind: "track", runner: "sleap-nn", package: "a.mp4", run_name: "a" };
const ROOM = [["0.3.4"], ["0.3.5"], ["0.10.0"], ["0.3.5", "0.3.4"], []].map((versions, index) => {
  const trainers = versions.map((version) => ({ path: "sleap-nn", python: "python", version }));
  return worker(`w${index}`, { metadata: { tags: [], properties: trainerProperties(trainers) } });
});

/** Returns the indexes of the refused workers. */
function refused(spec: JobSpec): number[] {
  const refusals = trainerRefusals({ spec }, ROOM);
  return ROOM.flatMap(({ peer_id }, index) => refusals.has(peer_id) ? [index] : []);
}

Deno.test("a worker of an earlier release gets no job that would run on an unsupported sleap-nn", () => {
  deepEqual(refused(JOB), [0]);
  deepEqual(refused({ ...JOB, trainer_version: "0.3.4" }), [0, 3]);
  deepEqual(refused({ ...JOB, runner: "demo" }), []);
  match([...trainerRefusals({ spec: JOB }, ROOM).values()].join(), /0\.3\.4.*trainer install/);
});
