/** Tests that a real worker enforces the queue's rules against a misbehaving client. */

import { equal, match } from "node:assert/strict";
import type { JobId, PeerId } from "../../../../lib/base/id.ts";
import { SILENT_LOG } from "../../../../lib/base/log.ts";
import { HOUR_MS } from "../../../../lib/base/time.ts";
import { QueuePlace } from "../../../../lib/remote/run/queue_place.ts";
import type { QueueStatus } from "../../../../lib/remote/run/queue_status.ts";
import { RoomOwner } from "../../../../lib/remote/room/room_owner.ts";
import { Session } from "../../../../lib/remote/room/session.ts";
import { WorkerLink } from "../../../../lib/remote/room/worker_link.ts";
import { selectBackend } from "../../../../lib/net/link/webrtc/backend.ts";
import { sendToPeer } from "../../../../lib/net/room/link_sending.ts";
import { newJobId, newRequestId } from "../../../../lib/os/random_ids.ts";
import type { LinkMessage } from "../../../../lib/protocol/link/link_message.ts";
import { peerIdSchema } from "../../../../lib/protocol/name/name.ts";
import type { Needs } from "../../../../lib/protocol/worker/queue_message.ts";
import type { RoomAccess } from "../../../../lib/settings/config.ts";
import { temporaryIdentity } from "../../../../lib/settings/credentials.ts";
import { ANY } from "../../../mesh/queued.ts";
import { MOVING_SPEC } from "../../../protocol/job/mandate_scene.ts";
import { lacks } from "../../../requirements.ts";
import { INPUTS, SPEC } from "../../../worker/core/slot/slot_scene.ts";
import { stubLibrary } from "../../../worker/gpu/stub_driver.ts";
import { eventually, HANG_MS } from "../harness/condition.ts";
import { onStage, type Stage } from "../harness/stage.ts";

/** One computer of a member, which sends any request that the protocol can express. */
class Computer extends AsyncDisposableStack {
  readonly #options;
  readonly #worker: PeerId;
  readonly #answers = new Map<string, string>();
  #link: WorkerLink | undefined;

  constructor(room: RoomAccess, worker: PeerId) {
    super();
    const { signal } = new AbortController();
    this.#options = {
      room,
      identity: temporaryIdentity(),
      iceServers: [],
      log: SILENT_LOG,
      signal,
    };
    this.#worker = worker;
  }

  /** Asks for one GPU. Returns "granted", or the reason for the refusal. */
  reserve(job_id: JobId, spec = SPEC): Promise<string> {
    const request_id = newRequestId();
    return this.#ask({ type: "job_reserve", request_id, job_id, spec, inputs: INPUTS });
  }

  /** Asks to hold the worker, and answers like `reserve`. */
  hold(hours: number, is_forced = false): Promise<string> {
    const request_id = newRequestId();
    return this.#ask({ type: "hold_request", request_id, duration_ms: hours * HOUR_MS, is_forced });
  }

  release(job_id: JobId): void {
    if (this.#link !== undefined) sendToPeer(this.#link.link, { type: "job_release", job_id });
  }

  /** Queues a job, and returns its first status. */
  async queue(jobId: JobId, needs: Partial<Needs> = {}): Promise<QueueStatus> {
    let first: QueueStatus | undefined;
    this.use(
      await QueuePlace.open(await selectBackend("werift", SILENT_LOG), {
        ...this.#options,
        jobId,
        needs: { ...ANY, ...needs },
        tell: (status) => first ??= status,
      }),
    );
    return await eventually("a place in the queue", () => first, HANG_MS);
  }

  async #ask(request: LinkMessage & { readonly request_id: string }): Promise<string> {
    const { link } = this.#link ??= await this.#connect();
    sendToPeer(link, request);
    return await eventually("an answer", () => this.#answers.get(request.request_id), HANG_MS);
  }

  async #connect(): Promise<WorkerLink> {
    const session = this.adopt(await Session.open(this.#options), (one) => one.close());
    const opened = await WorkerLink.open(
      this.#worker,
      await selectBackend("werift", SILENT_LOG),
      session,
      {
        message: (message) => {
          if (message.type === "hold_answer") {
            this.#answers.set(message.request_id, message.refusal ?? "granted");
          }
          if (message.type === "job_lease") this.#answers.set(message.request_id, "granted");
          if (message.type === "job_refused") this.#answers.set(message.request_id, message.reason);
        },
        data: () => {},
        lost: () => {},
      },
      this.#options,
    );
    return this.adopt(opened, ({ link }) => link.close("The test has ended"));
  }
}

async function inviteTo({ lab }: Stage, name: string): Promise<RoomAccess> {
  const { token } = await new RoomOwner(lab.room, new AbortController().signal)
    .invite({ name, uses: null, expires_at: null, role: "user" });
  return { ...lab.room, token };
}

Deno.test({
  name: "e2e: a worker keeps the queue fair, whatever job IDs and GPU counts clients state",
  ignore: lacks("cc"),
  // werift leaves its DTLS retransmission timers running.
  sanitizeOps: false,
  sanitizeResources: false,
  fn: (t) =>
    onStage("auto", async (stage) => {
      await stubLibrary(stage.folder);
      const program = stage.lab.start(
        ["worker", "--json", "--runner", "demo", "--drain-timeout", "0"],
        { LD_LIBRARY_PATH: stage.folder, STUB_NVML_COUNT: "2" },
      );
      const ready = await program.line(({ event }) => event === "ready", "ready", HANG_MS);
      const worker = peerIdSchema.parse(ready["peer_id"]);
      const ann = await inviteTo(stage, "ann");
      const ben = await inviteTo(stage, "ben");
      await using laptop = new Computer(ben, worker);
      const first = newJobId();
      const second = newJobId();
      const third = newJobId();
      const take = (job: JobId) =>
        eventually("a GPU", async () =>
          await laptop.reserve(job) === "granted" || undefined, HANG_MS);

      await take(first);
      await t.step(
        "a job that queued for two GPUs cannot start on the one saved for it",
        async () => {
          await using computer = new Computer(ann, worker);
          const job = newJobId();
          await computer.queue(job, { gpus: 2, priority: "high" });
          match(await computer.reserve(job), /reserved for another job|queued for more GPUs/);
        },
      );

      await take(second);
      await t.step(
        "releasing a job does not cost another person's job with that ID its turn",
        async () => {
          await using computer = new Computer(ann, worker);
          await computer.queue(second);
          await computer.queue(newJobId());
          laptop.release(second);
          const turn = await program.line(
            ({ event }) =>
              event === "held",
            "a turn",
            HANG_MS,
          );
          equal(turn["job_id"], second);
        },
      );

      await take(third);
      await t.step("queueing under the ID of one's own job does not hide its GPU", async () => {
        await using desktop = new Computer(ben, worker);
        await using computer = new Computer(ann, worker);
        await desktop.queue(first);
        await desktop.queue(third);
        equal((await computer.queue(newJobId())).position, 1);
      });

      await t.step("a job that no member has signed is refused", async () => {
        const { job_id } = MOVING_SPEC.run.mandate;
        match(await laptop.reserve(job_id, MOVING_SPEC), /not signed by a member/);
      });

      await t.step("a hold has limits, and also stops a job that skips the queue", async () => {
        await using computer = new Computer(ann, worker);
        match(await computer.hold(8 * 24), /at most 7d/);
        match(await computer.hold(25), /left for holds/);
        equal(await computer.hold(1), "granted");
        match(await laptop.hold(0), /ann holds it/);
        match(await laptop.hold(0, true), /only the room's owner/);
        for (const job of [first, third]) {
          laptop.release(job);
        }
        match(await laptop.reserve(newJobId()), /ann holds the worker/);
      });
    }),
});
