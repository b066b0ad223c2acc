/** Tests sending messages on links that are open or closed. */

import { equal, match } from "node:assert/strict";
import { LINK_MESSAGE_BYTES_MAX } from "../../../lib/base/limits.ts";
import { sendToPeer } from "../../../lib/net/room/link_sending.ts";
import { linkedPeers } from "../../support/linked_peers.ts";
import { jobOf } from "../../worker/jobs/job_service_lab.ts";
import { settled } from "../link/memory_backend.ts";

Deno.test("sendToPeer: a message on an open link arrives", async () => {
  const { client, worker } = await linkedPeers();
  equal(sendToPeer(client.link, { type: "job_alive" }), true);
  await settled();
  equal(worker.types.join(), "job_alive");
  client.link.close("The test is over");
});

Deno.test("sendToPeer: sending on a closed link returns false without throwing", async () => {
  const { client, worker } = await linkedPeers();
  worker.link.close("Gone");
  // The goodbye is in flight: one end has closed, and the other does not know yet.
  equal(sendToPeer(worker.link, { type: "job_alive" }), false);
  equal(sendToPeer(client.link, { type: "job_alive" }), true);
  await settled();
  equal(sendToPeer(client.link, { type: "job_alive" }), false);
});

Deno.test("sendToPeer: a message that is too large closes its link, with the reason", async () => {
  const { client } = await linkedPeers();
  const reason = "x".repeat(LINK_MESSAGE_BYTES_MAX);
  const job_id = jobOf("job-aaaaaaaa");
  equal(
    sendToPeer(client.link, { type: "transfer_failed", job_id, purpose: "inputs", reason }),
    false,
  );
  await settled();
  match(client.closedBecause ?? "", /A message could not be sent: The message is too large/);
});
