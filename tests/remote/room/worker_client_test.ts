/** Tests that every request to a worker settles, with real nodes that run no jobs. */

import { equal, rejects } from "node:assert/strict";
import { WorkerClient } from "../../../lib/remote/room/worker_client.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { MemoryRoom } from "./memory_room.ts";

const JOB = jobIdSchema.parse("job-aaaaaaaaaaaa");

function test(what: string, body: (open: () => Promise<WorkerClient>) => Promise<void>): void {
  Deno.test(`worker client: ${what}`, () =>
    MemoryRoom.with(
      [{ tags: [], properties: {} }],
      (room) =>
        room.withClient(async (session, options) => {
          const reach = { session, backend: room.backend, options };
          for (const { view } of room.workers) {
            await body(() => WorkerClient.open(view.self, reach));
          }
        }),
    ));
}

test("an unanswered request times out, and holds up no other", async (open) => {
  await using client = await open();
  const unanswered = client.ask({ type: "job_fetch", job_id: JOB }, "transfer_offer", 50);
  await Promise.all([
    rejects(unanswered, { kind: "worker_lost", message: /did not answer in 50 ms/ }),
    client.discover({}).then(({ total_count }) => equal(total_count, 1)),
  ]);
});

test("closing ends the requests in progress and later ones", async (open) => {
  await using client = await open();
  const following = client.follow({ type: "job_follow", job_id: JOB, after_sequence: 0 });
  client.close("The test is over");
  const closed = { kind: "worker_lost", message: /The test is over/ };
  await rejects(following, closed);
  await rejects(client.discover({}), closed);
});

test("a parked connection is reused, without its subscribers", async (open) => {
  const first = await open();
  let heard = 0;
  first.subscribe({ message: ({ type }) => heard += Number(type === "worker_list") });
  await first.discover({});
  first.park();
  await using second = await open();
  await second.discover({});
  equal(second.link, first.link);
  equal(heard, 1);
});
