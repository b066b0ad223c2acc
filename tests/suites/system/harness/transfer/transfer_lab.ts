/**
 * Runs a sender and a receiver process for benchmarks and crash tests, and forwards their
 * signaling.
 */

import { join } from "node:path";
import { V8_FLAGS } from "../../../../../lib/base/v8_flags.ts";
import { type Line, Program } from "../../../../../lib/demo/lab/program.ts";
import { linkIdSchema } from "../../../../../lib/protocol/name/name.ts";
import type { RtcChoice } from "../../../../../lib/settings/config.ts";
import { HANG_MS, LONG_HANG_MS } from "../condition.ts";
import type { OnlyPath } from "./only_path.ts";
import type { RelayHost } from "./relay_host.ts";

const ATTEMPTS_MAX = 10;

/**
 * The flags of the binary and `deno task start`. Without them, V8 collects garbage only at 48 MB.
 */
const ENVIRONMENT = { DENO_V8_FLAGS: V8_FLAGS };

/** The two ends. */
export type TransferRole = "sender" | "receiver";

/** Two processes that transfer a folder of files. */
export class TransferLab implements AsyncDisposable {
  readonly #folder: string;
  readonly #programs = new Map<TransferRole, Program>();
  readonly #started: Program[] = [];
  #links = 0;

  /** @param folder Holds the files in `from`. They are transferred to `to/files`. */
  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Starts or restarts one process. */
  async start(role: TransferRole, rtc: RtcChoice): Promise<Line> {
    const program = new Program({
      script: "tests/suites/system/harness/transfer/transfer_peer.ts",
      args: [role, rtc, join(this.#folder, role === "sender" ? "from" : "to")],
      env: ENVIRONMENT,
      cwd: this.#folder,
    });
    this.#programs.set(role, program);
    this.#started.push(program);
    return await program.line(({ event }) => event === "ready", "that it is ready", LONG_HANG_MS);
  }

  /** Returns the current process of `role`. */
  of(role: TransferRole): Program {
    const program = this.#programs.get(role);
    if (program === undefined) throw new Error(`Expected a ${role} that was started`);
    return program;
  }

  /**
   * Opens a new link between the processes, with retries. Returns its ID.
   *
   * @param relay The server to use if the link is relayed.
   */
  async meet(
    what: { word: "meet"; path?: OnlyPath } | { word: "pour"; bytes: number; hello: boolean },
    relay?: RelayHost,
  ): Promise<string> {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const link = linkIdSchema.parse(`link${this.#links++}`);
      const sender = this.of("sender");
      const receiver = this.of("receiver");
      const ours = carry(sender, receiver, link);
      const theirs = carry(receiver, sender, link);
      // Start the answerer first, so that it is ready for the offer.
      await receiver.say(JSON.stringify({ ...what, link }));
      await sender.say(JSON.stringify({ ...what, link }));
      for (const [index, place] of (await relay?.places(link) ?? []).entries()) {
        await [sender, receiver][index]?.say(JSON.stringify({ word: "path", place }));
      }
      if ((await Promise.all([ours, theirs])).every(Boolean)) return link;
    }
    throw new Error(`Expected the two to meet, got no link in ${ATTEMPTS_MAX} attempts`);
  }

  /** Copies the sender's first file over plain TCP. Returns the duration in milliseconds. */
  async copy(limitMs: number): Promise<number> {
    const sender = this.of("sender");
    const receiver = this.of("receiver");
    const from = sender.lines.length;
    const to = receiver.lines.length;
    await receiver.say(JSON.stringify({ word: "copy" }));
    const isPort = ({ event }: Line) => event === "listening";
    const { port } = await receiver.line(isPort, "its port", HANG_MS, to);
    await sender.say(JSON.stringify({ word: "copy", port }));
    const isEnd = ({ event }: Line) => event === "copied";
    return Number((await sender.line(isEnd, "that the file is copied", limitMs, from))["ms"]);
  }

  /** Waits for one process's `done` or `failed` event for the transfer on `link`. */
  async ended(role: TransferRole, link: string, limitMs: number): Promise<Line> {
    const isEnd = ({ event, link: on }: Line) =>
      (event === "done" || event === "failed") && on === link;
    return await this.of(role).line(isEnd, `how ${link} ended`, limitMs);
  }

  /** Returns one process's CPU and memory use so far. */
  async facts(role: TransferRole): Promise<Line> {
    const program = this.of(role);
    const from = program.lines.length;
    await program.say(JSON.stringify({ word: "facts" }));
    return await program.line(({ event }) => event === "facts", "its facts", HANG_MS, from);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const program of this.#started) program.signal("SIGKILL");
    await Promise.all(this.#started.map((program) => program.end()));
  }
}

/**
 * Forwards signals from `from` to `to` until `link` opens or closes at `from`. Returns whether it
 * opened.
 */
async function carry(from: Program, to: Program, link: string): Promise<boolean> {
  for (let at = from.lines.length;;) {
    const isNews = ({ event, link: on }: Line) =>
      event === "signal" || event === "path" ||
      on === link && (event === "opened" || event === "closed");
    const line = await from.line(isNews, "a signal", HANG_MS, at);
    at = from.lines.indexOf(line, at) + 1;
    const { event, signal, place } = line;
    if (event === "signal") await to.say(JSON.stringify({ word: "signal", signal }));
    else if (event === "path") await to.say(JSON.stringify({ word: "path", place }));
    else return event === "opened";
  }
}
