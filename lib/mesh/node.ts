/**
 * The mesh protocol as a pure state machine with one entry point: `step(input, now): Effect[]`. It
 * has no clock, socket or promise. A runner performs its effects and makes no decisions.
 *
 * Inputs only record facts, and `#reconcile` alone decides what follows from them. Timers are data:
 * a `wake` is never cancelled, and a stale one finds nothing to do.
 */

import type { JobId, PeerId } from "../base/id.ts";
import { addMs, earliest, FAR_FUTURE, type Instant, latest, msBetween } from "../base/time.ts";
import type { FromServer } from "../protocol/signal/signal_message.ts";
import type { Metadata } from "../protocol/worker/worker.ts";
import type { RelayRoute } from "./links/signal_router.ts";
import { createParts, type NodeOptions, type Parts } from "./parts.ts";
import type { Effect } from "./step/effect.ts";
import type { Input } from "./step/input.ts";
import { type MeshView, viewOf } from "./view/view.ts";

/** The reason for refusing to let a client watch a room without a mesh. */
const MESH_OFF =
  "Cannot watch the room because its mesh is turned off; ask the server for the workers instead";

export type { NodeOptions } from "./parts.ts";

/** One worker's mesh state. */
export class MeshNode {
  readonly #parts: Parts;
  /** Set at first contact with the server or a worker. No election runs before that. */
  #arrived = false;
  #wakeAt: Instant = FAR_FUTURE;
  #stopped = false;
  #superseded = false;

  /** @throws {Error} If the timing values are inconsistent. */
  constructor(options: NodeOptions) {
    this.#parts = createParts(options);
  }

  /** Processes one input and returns the effects to perform, in order. */
  step(input: Input, now: Instant): Effect[] {
    if (this.#superseded) return this.#refuse(input);
    this.#detectPause(input, now);
    this.#applyInput(input, now);
    if (!this.#stopped) this.#reconcile(now);
    if (input.type === "stopping") this.#stop();
    return this.#parts.outbox.take();
  }

  /** Returns a snapshot of this worker's view. */
  view(now: Instant): MeshView {
    return viewOf(this.#parts, this.#superseded, now);
  }

  /** The entries of the room state. The map keeps its identity until something changes. */
  get entries(): MeshView["entries"] {
    return this.#parts.state.entries;
  }

  /** The metadata that this worker sends to the server, with its status among the properties. */
  get serverMetadata(): Metadata {
    return this.#parts.own.serverMetadata;
  }

  /** Returns why the queue denies this job a free slot, or `undefined` if the job may take it. */
  refusalOf(client: PeerId, jobId: JobId, slot: number): string | undefined {
    return this.#parts.queue.refusalOf(client, jobId, slot);
  }

  /** Returns the possible relays for a link to that worker, in the order to try them. */
  carriersTo(peerId: PeerId): readonly RelayRoute[] {
    return this.#parts.signalRouter.carriersTo(peerId);
  }

  /** Frees the room state. The node must not be used again. */
  dispose(): void {
    this.#parts.state.dispose();
  }

  /**
   * Detects a local pause. A late timer means that this process stalled, not that the others are
   * silent.
   */
  #detectPause(input: Input, now: Instant): void {
    const { membership, outbox, subscribers, timing } = this.#parts;
    const lateMs = msBetween(this.#wakeAt, now);
    if (lateMs > timing.heartbeatMs) {
      membership.compensatePause(lateMs, now);
      subscribers.compensatePause(lateMs);
      const message = "This worker's timers ran late; allowing other workers more time to respond";
      outbox.log("warning", "held_up", message, { late_ms: Math.round(lateMs) });
    }
    // A timer that fires early, because the clock stood still, is still consumed.
    const isUsed = input.type === "woke" && input.dueAt === this.#wakeAt;
    if (lateMs >= 0 || isUsed) this.#wakeAt = FAR_FUTURE;
  }

  #applyInput(input: Input, now: Instant): void {
    const { links, own, queue, roster, server, subscribers } = this.#parts;
    switch (input.type) {
      case "started":
        return this.#parts.formation.begin(now);
      case "server_said":
        return this.#onServer(input.message, now);
      case "server_lost":
        return server.lost();
      case "link_signal":
        return this.#parts.signalRouter.send(input.linkId, input.signal);
      case "link_opened":
        return this.#onOpened(input, now);
      case "link_closed":
        return this.#onClosed(input, now);
      case "peer_said": {
        const link = links.to(input.peerId);
        // Messages on a replaced link predate the current one.
        if (link?.linkId !== input.linkId) return;
        return this.#parts.peerListener.onMessage(link, input.message, now);
      }
      case "asked": {
        const { asker, requestId, filters } = input;
        return this.#parts.workerQueries.reply(asker, requestId, filters, now);
      }
      case "query_answered":
        return this.#parts.tally.countDiscovery(input.tookMs);
      case "unknown_said":
        return this.#parts.tally.countUnknown();
      case "watched":
        if (!server.keepsRegistry) return subscribers.refuse(input.linkId, MESH_OFF);
        return subscribers.watch(input.linkId, input.peerId, input.heads, now);
      case "queue_joined": {
        const { linkId, peerId: client, pass, jobId, needs, wallMs } = input;
        return queue.join(linkId, { client, pass, jobId, needs, wallMs }, now);
      }
      case "queue_left":
        return queue.leave(
          input.linkId,
          { client_id: input.peerId, pass: input.pass },
          input.jobId,
        );
      case "shares_changed":
        this.#parts.sharing.shares = input.shares;
        return;
      case "members_removed":
        queue.setRemovals(input.removals);
        return input.peerIds.forEach((peerId) => roster.forget(peerId));
      case "forget_asked":
        return roster.declareGone(input.peerIds, now);
      case "status_changed":
        own.setSlots(input.slots);
        return server.metadataChanged();
      case "metadata_changed":
        if (input.slots !== undefined) own.setSlots(input.slots);
        own.setMetadata(input.metadata, input.gpus);
        return server.metadataChanged();
      case "woke":
        return;
      case "replaced":
        return this.#standDown("the server accepted a newer process");
      case "stopping":
        return own.setSlots([{ status: "left", current_job: null }]);
    }
    input satisfies never;
  }

  #onServer(message: FromServer, now: Instant): void {
    const { dialler, server, serverListener, workerQueries } = this.#parts;
    if (message.type === "query_workers") {
      server.heard(now);
      const { from_peer_id: peerId, request_id, filters } = message;
      return workerQueries.reply({ by: "server", peerId }, request_id, filters, now);
    }
    if (message.type === "registered_auth") {
      this.#arrived = true;
      dialler.registered(now);
    }
    serverListener.onMessage(message, now);
  }

  #onOpened(opened: Extract<Input, { type: "link_opened" }>, now: Instant): void {
    const { adminDuties, dials, heartbeats, links, membership, roster, sync } = this.#parts;
    const { linkId, peerId, incarnation, metadata, role } = opened;
    dials.opened(linkId, peerId);
    if (role === "client") return;
    if (membership.isBanned(peerId)) return sync.rejectBanned(linkId);
    this.#arrived = true;
    const newcomer = { peer_id: peerId, incarnation, metadata };
    const isEarlier = (membership.get(peerId)?.incarnation ?? incarnation) > incarnation;
    if (isEarlier && !membership.acceptLowerIncarnation(newcomer, now)) {
      return roster.drop(linkId, "A newer instance of this worker is in the room");
    }
    roster.meet(newcomer, now, true);
    membership.recordDirect(peerId, now);
    const link = { linkId, peerId, openedAt: now };
    const replaced = links.open(link);
    if (replaced !== undefined) roster.drop(replaced.linkId, "A newer connection is open");
    sync.sendProofs(linkId);
    roster.sendDeclarations(linkId, now);
    this.#parts.compaction.onLinkOpened(peerId, now);
    heartbeats.sendFull(linkId, now);
    adminDuties.introduce(link, newcomer, now);
  }

  #onClosed(closed: Extract<Input, { type: "link_closed" }>, now: Instant): void {
    const { dials, links, membership, outbox, queue, roster, subscribers } = this.#parts;
    const { linkId, peerId, reason } = closed;
    dials.closed(linkId, peerId, now);
    // Do not redial clients, or workers that have been forgotten.
    if (membership.get(peerId) === undefined) dials.resetBackoff(peerId);
    subscribers.unwatch(linkId);
    queue.close(linkId);
    const info = { peer_id: peerId, link_id: linkId };
    if (!links.close(peerId, linkId)) {
      const message = `Connection attempt to ${peerId} failed: ${reason}`;
      return outbox.log("debug", "dial_over", message, info);
    }
    outbox.log("info", "link_closed", `Connection to ${peerId} closed: ${reason}`, info);
    // A stopping worker closes its own links, so that is no reason for suspicion.
    if (this.#stopped) return;
    roster.suspect(peerId, now);
    roster.onLinkClosed(peerId, now);
  }

  /**
   * Derives every decision from the recorded facts. It is level-triggered, and runs after each
   * input.
   */
  #reconcile(now: Instant): void {
    const { dialler, election, heartbeats, own, queue, server, state, subscribers } = this.#parts;
    if (!server.keepsRegistry) applyMeshOff(this.#parts);
    this.#parts.roster.detectFailures(now);
    this.#parts.silentLinks.reconcile(now);
    // Check before publishing our entry, which would overwrite that of the newer incarnation.
    const { newerIncarnation } = state;
    if (newerIncarnation !== undefined) {
      return this.#standDown(`instance ${newerIncarnation} has replaced this one`);
    }
    if (state.hasEquivocated(this.#parts.self)) {
      return this.#standDown("its key signed two different changes with the same sequence number");
    }
    if (this.#arrived && server.keepsRegistry) this.#parts.adminDuties.reconcile(now);
    dialler.reconcile(now);
    if (queue.reconcile(now)) server.metadataChanged();
    if (server.takeUnsentMetadata(own)) this.#sendMetadata();
    this.#parts.sync.publish(own.entry);
    this.#parts.compaction.reconcile(now);
    const isSuspected = this.#parts.peerListener.takeSuspected();
    const hasNoted = election.majority.takeNewMember();
    if (isSuspected || hasNoted) heartbeats.dueSoon(now);
    heartbeats.beat(now);
    subscribers.reconcile(now);
    const { admin, partitionedSince } = election;
    this.#parts.formation.report(admin !== undefined && partitionedSince === undefined, now);
    this.#parts.tally.reconcile(now);
    this.#scheduleWake(now);
  }

  /** Replaces the server's copy: merging would keep properties that are gone, such as a GPU fault. */
  #sendMetadata(): void {
    const { outbox, own } = this.#parts;
    const message = {
      type: "update_metadata",
      metadata: own.serverMetadata,
      replace: true,
    } as const;
    outbox.add({ type: "tell_server", message });
  }

  #scheduleWake(now: Instant): void {
    const { election, dialler, roster, subscribers, outbox, heartbeats, queue } = this.#parts;
    const nextAt = earliest(
      heartbeats.nextAt,
      subscribers.nextAt,
      queue.nextAt,
      roster.nextAt,
      election.nextAt(now),
      dialler.nextAt(now),
    );
    const at = latest(nextAt, addMs(now, 1));
    if (at >= this.#wakeAt) return;
    this.#wakeAt = at;
    outbox.add({ type: "wake", at });
  }

  /**
   * Stops this node for good, because two processes with one identity would overwrite each other's
   * entry forever. It neither sends `leave` nor writes `left`, which peers would attribute to the
   * other process.
   */
  #standDown(cause: string): void {
    const { incarnation, links, outbox, roster, self } = this.#parts;
    this.#superseded = true;
    this.#stopped = true;
    for (const { linkId } of links.links) {
      roster.drop(linkId, "Another process is running as this worker");
    }
    const message =
      `Another process is also running as ${self} (this is instance ${incarnation}): ${cause}. ` +
      "Stop one of them, or give it a different --name.";
    outbox.add({ type: "stand_down", message });
  }

  /** Drops worker links that open after this process was superseded. */
  #refuse(input: Input): Effect[] {
    if (input.type !== "link_opened" || input.role !== "worker") return [];
    this.#parts.roster.drop(input.linkId, "Another process is running as this worker");
    return this.#parts.outbox.take();
  }

  #stop(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    const { incarnation, links, outbox, roster } = this.#parts;
    for (const { linkId } of links.links) {
      outbox.send(linkId, { type: "leave", incarnation });
      roster.drop(linkId, "The worker is stopping");
    }
  }
}

/** Drops all links and members, and resigns, so that clients find the worker only through the server. */
function applyMeshOff({ links, membership, election, roster }: Parts): void {
  for (const { linkId } of links.links) roster.drop(linkId, "The room's mesh is turned off");
  for (const { peerId } of [...membership.members]) roster.forget(peerId);
  election.reset();
}
