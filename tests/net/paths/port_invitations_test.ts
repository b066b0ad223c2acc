/** Tests which links are invited to a worker's direct port, and when. */

import { deepEqual, equal } from "node:assert/strict";
import type { PeerLink } from "../../../lib/net/link/peer_link.ts";
import { PortInvitations, QUIET_PERIOD_MS } from "../../../lib/net/paths/port_invitations.ts";
import { ManualTimers } from "../link/manual_timers.ts";

function linkTo(role: "client" | "worker", backend: PeerLink["backend"] = "native") {
  return { hello: { role }, backend };
}

function scene() {
  const timers = new ManualTimers();
  const invited: ReturnType<typeof linkTo>[] = [];
  const invite = (link: ReturnType<typeof linkTo>) => invited.push(link);
  return { timers, invited, invitations: new PortInvitations(timers, invite) };
}

Deno.test("port invitations: clients and relayed workers are invited at once", () => {
  const { invitations, invited, timers } = scene();
  const client = linkTo("client");
  const relayed = linkTo("worker", "websocket");
  invitations.opened(client, "answerer");
  invitations.opened(relayed, "offerer");
  deepEqual([invited, timers.pending.size], [[client, relayed], 0]);
});

Deno.test("port invitations: the end that answered invites a worker once, when no more links open", () => {
  const { invitations, invited, timers } = scene();
  const answered = linkTo("worker", "werift");
  invitations.opened(answered, "answerer");
  const [first = -1] = timers.pending.keys();
  invitations.opened(linkTo("worker"), "offerer");
  deepEqual([invited, timers.pending.has(first)], [[], false]);
  timers.elapse(QUIET_PERIOD_MS);
  invitations.opened(linkTo("worker"), "offerer");
  timers.elapse(QUIET_PERIOD_MS);
  deepEqual(invited, [answered]);
});

Deno.test("port invitations: a link that closes first leaves no timer", () => {
  const { invitations, timers } = scene();
  const link = linkTo("worker");
  invitations.opened(link, "answerer");
  invitations.closed(link);
  equal(timers.pending.size, 0);
});
