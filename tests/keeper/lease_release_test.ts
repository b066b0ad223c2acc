/** Tests that a keeper releases the lease of a run whose start has never reached its worker. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { LAPTOP_ROLE } from "../../lib/keeper/core/keeper_role.ts";
import { type OperationParts, RunningOperation } from "../../lib/keeper/operations.ts";
import type { LinkMessage } from "../../lib/protocol/link/link_message.ts";
import { until } from "../support/condition.ts";
import type { LabClient } from "../worker/jobs/job_service_lab.ts";
import { jobServiceTests, ONE, TWO, WRITES } from "../worker/jobs/job_service_scene.ts";
import { INFO, run, task } from "./core/tasks.ts";

const test = jobServiceTests("a keeper that follows a run");

/** Asks the client's worker for the end of the run `ONE`. Returns what the keeper says after the refusal. */
async function collect(client: LabClient): Promise<LinkMessage[]> {
  const said: LinkMessage[] = [];
  const link = {
    follow() {
      client.follow(ONE, 0);
      return client.next("job_refused", ONE);
    },
    say(message: LinkMessage) {
      said.push(message);
      client.end.say(message);
    },
  };
  const first = run(1);
  const parts = {
    role: LAPTOP_ROLE,
    scheduler: { get: () => task({ runs: [first] }) },
    store: { copy() {}, header() {}, runId: () => ONE },
    sessions: {
      withLink: (_worker: unknown, _signal: unknown, use: (link: unknown) => unknown) => use(link),
    },
    push() {},
  } as unknown as OperationParts;
  const { signal } = new AbortController();
  await rejects(
    new RunningOperation(parts, { id: 1, task: INFO.id, signal })
      .perform({ type: "collect", task: INFO.id, run: first, sources: [first.worker] }),
    /Cannot copy a run/,
  );
  return said;
}

test("frees the worker that has only reserved it", WRITES, async (lab) => {
  const client = await lab.client();
  await client.reserve(ONE);
  await client.next("job_lease");
  equal(lab.statuses.at(-1), "reserved");
  deepEqual(await collect(client), [{ type: "job_release", job_id: ONE }]);
  await until("the end of the lease", () => lab.statuses.at(-1) === "available");
});

test("releases nothing if the worker has reserved another job", WRITES, async (lab) => {
  const client = await lab.client();
  await client.reserve(TWO);
  await client.next("job_lease");
  deepEqual(await collect(client), []);
  equal(lab.statuses.at(-1), "reserved");
});
