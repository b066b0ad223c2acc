/**
 * Simulates one incarnation of a worker: runs a real `MeshNode` and performs its effects in virtual
 * time.
 */

import type { LinkId, PeerId } from "../../../../lib/base/id.ts";
import { memoizeLast } from "../../../../lib/base/memo.ts";
import type { Instant } from "../../../../lib/base/time.ts";
import type { Effect } from "../../../../lib/mesh/step/effect.ts";
import type { Input } from "../../../../lib/mesh/step/input.ts";
import { isClientMessage, isMeshMessage } from "../../../../lib/protocol/link/link_message.ts";
import type { FromServer } from "../../../../lib/protocol/signal/signal_message.ts";
import { FREE_SLOT, slotsOf } from "../../../../lib/protocol/worker/slots.ts";
import type {
  CurrentJob,
  Metadata,
  Properties,
  WorkerEntry,
  WorkerStatus,
} from "../../../../lib/protocol/worker/worker.ts";
import type { Registration } from "../../../../signaling/rooms/room_event.ts";
import { decodeOnce } from "../base/shared_decoder.ts";
import { dateAt } from "../base/sim_clock.ts";
import { createStandInSigner, INVITE_KEY, standInKey } from "../base/stand_in_signer.ts";
import type { SimTime } from "../base/timeline.ts";
import type { SimulatedJobService } from "../job/job_service.ts";
import type { Shown } from "../job/job_watcher.ts";
import type { LinkUser, LinkWord } from "../network/link_layer.ts";
import { ServerLine } from "../network/server_line.ts";
import { FalseReports } from "./false_reports.ts";
import { PortCalls } from "./port_calls.ts";
import type { Person, SimulatedNode, Surroundings } from "./surroundings.ts";
import { WorkerProcess } from "./worker_process.ts";

export class WorkerLife implements LinkUser {
  readonly node: SimulatedNode;
  readonly peerId: PeerId;
  readonly incarnation: number;
  readonly metadata: Metadata;
  readonly process: WorkerProcess;
  readonly serverLine: ServerLine;
  readonly role = "worker";
  /** Runs its jobs. Absent in a room without jobs. */
  readonly jobService: SimulatedJobService | undefined;
  readonly gpus: readonly Properties[];
  readonly falseReports: FalseReports = new FalseReports();
  slots: Shown;
  readonly #around: Surroundings;
  readonly #view = memoizeLast((now: Instant, _steps: number) => this.node.view(now));
  readonly #portCalls: PortCalls | undefined;
  #steps = 0;
  #timers = 0;
  #isUp = false;

  constructor(person: Person, around: Surroundings) {
    this.peerId = person.peerId;
    this.incarnation = person.incarnation;
    this.metadata = person.metadata;
    this.gpus = person.gpus;
    this.slots = person.gpus.map(() => FREE_SLOT);
    this.#around = around;
    this.process = new WorkerProcess(around.timeline, around.random);
    const signer = createStandInSigner(person.peerId);
    this.node = around.createNode({
      ...person,
      roomId: around.roomId,
      signer: {
        ...signer,
        sign: (bytes) => {
          around.changeWritten();
          return signer.sign(bytes);
        },
      },
      decode: decodeOnce,
      random: around.random,
    });
    this.serverLine = new ServerLine({
      name: this.name,
      server: around.server,
      process: this.process,
      reconnection: new around.Reconnection("worker", around.random),
      registration: () => this.#registration,
      heard: (message) => this.#hear(message),
      lost: () => {
        this.#step({ type: "server_lost" });
        this.#portCalls?.step({ type: "server_lost" });
      },
    });
    this.#portCalls = around.hasPorts ? new PortCalls(this, around) : undefined;
    this.jobService = around.workshop?.open(this);
  }

  /** The name of its machine, which is its peer ID. */
  get name(): string {
    return this.peerId;
  }

  get state(): "running" | "paused" | "dead" {
    return this.process.state;
  }

  /** The time on its own clock. */
  get now(): Instant {
    return this.process.now;
  }

  /** When it last started, resumed or died. Deadlines apply only from then on. */
  get unsettledAt(): SimTime {
    return this.process.unsettledAt;
  }

  /** The status of its first slot. */
  get status(): WorkerStatus {
    return (this.slots[0] ?? FREE_SLOT).status;
  }

  /** Its entry, ignoring holds for queued jobs. */
  get unheld(): WorkerEntry {
    const { peerId: peer_id, incarnation, metadata, gpus } = this;
    const slots = this.slots.map((work, slot) => ({ ...work, properties: gpus[slot] ?? {} }));
    return { ...FREE_SLOT, peer_id, incarnation, metadata, slots };
  }

  /** Its slots according to its own replica of the room state. Absent before it has started. */
  get entry(): Shown | undefined {
    const entry = this.#isUp ? this.node.entries.get(this.peerId) : undefined;
    return entry && slotsOf(entry);
  }

  /** Its node's view of the room. */
  get view(): ReturnType<SimulatedNode["view"]> {
    return this.#view(this.now, this.#steps);
  }

  /** The number of pending timers. */
  get timers(): number {
    return this.#timers;
  }

  /** Starts the process. */
  start(): void {
    // Recover jobs before joining the room, so that no slot held by a surviving job is given away.
    this.jobService?.takeUp();
    this.#isUp = true;
    if (this.slots.some(({ status }) => status !== "available")) this.workIn(this.slots);
    this.take({ type: "started" });
    this.serverLine.start();
  }

  /** Queues an input for the node. It waits while the process is paused. */
  take(input: Input): void {
    this.process.enqueue(() => this.#step(input));
  }

  hearOn(linkId: LinkId, peerId: PeerId, message: LinkWord): void {
    switch (message.type) {
      case "query_workers": {
        const asker = { by: "link", peerId, linkId } as const;
        const { request_id: requestId, filters } = message;
        return this.take({ type: "asked", asker, requestId, filters });
      }
      case "watch":
        return this.take({ type: "watched", linkId, peerId, heads: message.heads });
      case "queue_join": {
        const { job_id: jobId, needs } = message;
        const wallMs = dateAt(this.#around.timeline.now);
        return this.take({ type: "queue_joined", linkId, peerId, jobId, needs, wallMs });
      }
      case "queue_leave":
        return this.take({
          type: "queue_left",
          linkId,
          peerId,
          pass: undefined,
          jobId: message.job_id,
        });
      default:
        if (isClientMessage(message)) {
          return this.process.enqueue(() => this.jobService?.hear(peerId, message));
        }
        if (isMeshMessage(message)) this.take({ type: "peer_said", linkId, peerId, message });
    }
  }

  /** Sets the status of all slots. */
  work(status: WorkerStatus, current_job: CurrentJob | null): void {
    this.workIn(this.slots.map(() => ({ status, current_job })));
  }

  /**
   * Sets the status of each slot. The node is told synchronously even on a slow machine: the slots
   * and the node share one process, so a client must never see them disagree.
   */
  workIn(slots: Shown): void {
    if (this.state === "dead") return;
    this.slots = slots;
    if (this.state === "paused") throw new Error("Expected a process that is not stopped");
    if (!this.#isUp) return;
    this.serverLine.step({ type: "busy", isBusy: slots.some(({ current_job }) => current_job) });
    this.#step({ type: "status_changed", slots });
  }

  /** Simulates SIGTERM: the worker says goodbye and exits a moment later. */
  stop(): void {
    if (this.state !== "running") return;
    this.jobService?.stop();
    this.slots = [{ status: "left", current_job: null }];
    this.take({ type: "stopping" });
    this.#around.timeline.after(100, () => this.kill());
  }

  /**
   * Simulates SIGKILL. With `silently` it is a power cut, which does not even close the server's
   * socket.
   */
  kill(silently = false): void {
    if (this.state === "dead") return;
    this.process.end();
    this.#around.links.vanish(this);
    if (silently) this.jobService?.losePower();
    if (!silently) this.serverLine.close();
    this.node.dispose();
  }

  #hear(message: FromServer): void {
    if (message.type === "registered_auth") this.#portCalls?.step({ type: "registered" });
    this.#step({ type: "server_said", message });
  }

  get #registration(): Registration {
    return {
      type: "register",
      room_id: this.#around.roomId,
      member_key: INVITE_KEY,
      member_signature: "not looked at",
      peer_id: this.peerId,
      role: "worker",
      incarnation: this.incarnation,
      protocol: 1,
      public_key: standInKey(this.peerId),
      signature: "not looked at",
      metadata: this.node.serverMetadata,
    };
  }

  #step(input: Input): void {
    if (input.type === "link_opened" && input.role === "worker") {
      this.#portCalls?.remember(input.peerId);
    }
    this.#tellJobService(input);
    if (input.type === "link_closed") this.falseReports.forget(input.linkId);
    this.#steps++;
    const effects = this.node.step(input, this.now);
    this.#around.watcher.stepped(this, input, effects);
    for (const effect of effects) this.#perform(effect);
  }

  /** Tells the job service when clients connect and disconnect. */
  #tellJobService(input: Input): void {
    if (input.type === "link_closed") this.jobService?.leave(input.peerId, input.linkId);
    if (input.type !== "link_opened" || input.role !== "client") return;
    this.jobService?.welcome(input.peerId, input.linkId);
  }

  #perform(effect: Effect): void {
    const { links, wire } = this.#around;
    switch (effect.type) {
      case "send":
        return links.send(this, effect.linkId, wire.mesh(this.falseReports.outgoing(effect)));
      case "tell_subscriber": {
        // A test may add a subscriber without opening a link.
        const isLinked = links.endsOf(this).some(({ linkId }) => linkId === effect.linkId);
        if (isLinked) links.send(this, effect.linkId, wire.client(effect.message));
        return;
      }
      case "tell_server":
        return this.serverLine.send(effect.message);
      case "dial":
        return links.begin(this, effect.linkId, effect.peerId, true, effect.limitMs);
      case "answer":
        return links.begin(this, effect.linkId, effect.peerId, false, effect.limitMs);
      case "deliver":
        return links.deliver(this, effect.linkId, effect.signal);
      case "drop":
        return links.drop(this, effect.linkId, effect.reason);
      case "reply": {
        const { requestId: request_id, list, asker } = effect;
        const answer = { type: "worker_list", request_id, list } as const;
        if (asker.by === "link") return links.send(this, asker.linkId, wire.client(answer));
        return this.serverLine.send({ ...answer, to_peer_id: asker.peerId });
      }
      case "wake": {
        this.#timers++;
        return this.process.at(effect.at, () => {
          this.#timers--;
          this.take({ type: "woke", dueAt: effect.at });
        });
      }
      case "stand_down":
        return this.kill();
      case "log":
        return;
    }
    effect satisfies never;
  }
}
