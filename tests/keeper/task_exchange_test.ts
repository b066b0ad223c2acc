/** Tests what a keeper remembers of its queries to other workers. */

import { deepEqual } from "node:assert/strict";
import type { JobId } from "../../lib/base/id.ts";
import { TaskExchange, type TaskExchangeParts } from "../../lib/keeper/task_exchange.ts";
import type { SchedulerInput } from "../../lib/keeper/core/scheduler_step.ts";
import type { PeerLink } from "../../lib/net/link/peer_link.ts";
import type { Hello } from "../../lib/protocol/link/hello.ts";

Deno.test("a query is remembered only while its link is open", () => {
  const denied: (readonly JobId[])[] = [];
  const exchange = new TaskExchange({
    self: "keeper",
    store: { header: () => undefined },
    push: (input: SchedulerInput) => input.type === "synced" && denied.push(input.unknown),
  } as unknown as TaskExchangeParts);
  const link = {} as PeerLink;
  const hello = { role: "worker", peer_id: "visitor" } as Hello;
  const ids = ["job-12345678" as JobId];
  const answer = (query: number) => exchange.hear(link, hello, { type: "task_synced", query });

  exchange.opened(link, hello);
  exchange.query(hello.peer_id, 1, ids);
  answer(1);
  deepEqual(denied.splice(0), [ids]);

  exchange.closed(link);
  answer(1);
  exchange.query(hello.peer_id, 2, ids);
  answer(2);
  deepEqual(denied, []);
});
