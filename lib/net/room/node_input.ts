/** Converts a client's room requests into `MeshNode` inputs. */

import type { LinkId } from "../../base/id.ts";
import type { Input } from "../../mesh/step/input.ts";
import type { Hello } from "../../protocol/link/hello.ts";
import type { FromClient } from "../../protocol/link/link_message.ts";
import { shownPass } from "../../protocol/member/pass.ts";

/** The sender of a request, and its link. */
interface Sender {
  readonly linkId: LinkId;
  readonly hello: Hello;
}

/** The client messages that concern the room. */
type RoomRequest = Extract<
  FromClient,
  {
    type:
      | "query_workers"
      | "query_room"
      | "forget_workers"
      | "watch"
      | "unwatch"
      | "queue_join"
      | "queue_leave";
  }
>;

/**
 * Converts one request.
 *
 * @param wallMs When it arrived, in milliseconds since 1970.
 */
export function inputOf(message: RoomRequest, { linkId, hello }: Sender, wallMs: number): Input {
  const { peer_id: peerId } = hello;
  const pass = hello.pass && shownPass(hello.pass);
  switch (message.type) {
    case "query_room":
    case "query_workers": {
      const { request_id: requestId, filters } = message;
      return { type: "asked", asker: { by: "link", peerId, linkId }, requestId, filters };
    }
    case "forget_workers":
      return { type: "forget_asked", peerIds: message.peer_ids };
    case "watch":
      return { type: "watched", linkId, peerId, heads: message.heads };
    case "unwatch":
      return { type: "unwatched", linkId };
    case "queue_join": {
      const { job_id: jobId, needs } = message;
      return { type: "queue_joined", linkId, peerId, pass, jobId, needs, wallMs };
    }
    case "queue_leave":
      return { type: "queue_left", linkId, peerId, pass, jobId: message.job_id };
  }
}
