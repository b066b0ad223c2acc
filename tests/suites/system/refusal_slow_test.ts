/**
 * Tests the messages and exit codes of a client that rejects its input or finds no suitable worker.
 */

import assert from "node:assert/strict";
import { join } from "node:path";
import { Labels, saveSlp, Skeleton } from "@talmolab/sleap-io.js";
import { createRoom } from "../../../lib/remote/room/room_api.ts";
import type { Program } from "../../../lib/demo/lab/program.ts";
import { encodeInvite } from "../../../lib/protocol/signal/invite.ts";
import { newRoomSecret } from "../../../lib/settings/credentials.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { writeOutsideLabels } from "../../support/outside_labels.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";
import { discover, failed } from "./harness/training_outcome.ts";

/** A client must give up within this time. */
const PATIENCE_MS = 30_000;

/** Asserts that `train` exits in time with `code` and a matching message, and leaves no results. */
async function assertRefused(
  stage: Stage,
  client: Program,
  code: number,
  words: RegExp,
): Promise<void> {
  const printed = await endsWith(client, code, PATIENCE_MS);
  const { message, exit_code } = failed(printed);
  assert.equal(exit_code, code);
  assert.match(message, words);
  assert.ok(printed.stderr.includes(message), "The reason is not told to the person");
  await assert.rejects(Deno.stat(stage.results), Deno.errors.NotFound);
}

/** Starts a server that counts connections and closes them without a response. */
function silentServer(): { readonly url: string; connections: number; close(): Promise<void> } {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const server = {
    url: `http://127.0.0.1:${listener.addr.port}`,
    connections: 0,
    close: async () => {
      listener.close();
      await accepted;
    },
  };
  const accept = async () => {
    for await (const connection of listener) {
      server.connections++;
      connection.close();
    }
  };
  const accepted = accept();
  return server;
}

/** Returns an environment with the stage's invite, with the `changed` fields replaced. */
function invitation(
  { lab }: Stage,
  changed: Partial<Stage["lab"]["room"]>,
): Readonly<Record<string, string>> {
  const { server, roomId, token, secret } = { ...lab.room, ...changed };
  return { SLEAP_RTC_INVITE: encodeInvite({ server, room_id: roomId, token, secret }) };
}

Deno.test("e2e: a file that cannot be trained on is refused before anything is sent", () =>
  onStage("auto", async (stage) => {
    const text = join(stage.folder, "notes.slp");
    await Deno.writeTextFile(text, "not HDF5 at all\n");
    const unlabelled = join(stage.folder, "unlabelled.slp");
    const skeletons = [new Skeleton({ nodes: ["head"], edges: [] })];
    await saveSlp(new Labels({ skeletons, labeledFrames: [] }), unlabelled, { embed: false });
    const cases: [file: string, words: RegExp][] = [
      [join(stage.folder, "missing.pkg.slp"), /missing\.pkg\.slp/],
      [text, /it is a text file/],
      [unlabelled, /labelled/],
      [fixture("windows_path.slp"), /does not include the images from/],
    ];
    const server = silentServer();
    try {
      for (const [file, words] of cases) {
        const args = ["train", file, "--json", "--runner", "demo", "--output", stage.results];
        const client = stage.lab.start(args, invitation(stage, { server: server.url }));
        await assertRefused(stage, client, 3, words);
      }
      assert.equal(server.connections, 0);
    } finally {
      await server.close();
    }
  }));

Deno.test("e2e: exit codes for no room, a wrong token, an unreachable server and an empty room", () =>
  onStage("auto", async (stage) => {
    const { lab } = stage;
    const file = await stage.package();
    const start = (env: Readonly<Record<string, string>>) =>
      lab.start(["train", file, "--json", "--runner", "demo", "--output", stage.results], env);
    const gone = silentServer();
    await gone.close();
    const empty = await createRoom(lab.room.server, { name: "empty" });
    const emptyRoom = { roomId: empty.roomId, token: empty.token, secret: newRoomSecret() };
    const cases: [Readonly<Record<string, string>>, number, RegExp][] = [
      [{ SLEAP_RTC_INVITE: "" }, 2, /Not in a room.*sleap-rtc join/],
      [invitation(stage, { token: "a".repeat(lab.room.token.length) }), 5, /token/],
      [invitation(stage, { server: gone.url }), 4, /signaling server at/],
      [invitation(stage, emptyRoom), 6, /the room has no workers/],
    ];
    for (const [env, code, words] of cases) await assertRefused(stage, start(env), code, words);
  }));

Deno.test("e2e: a busy worker and one without the runner are named, with the reason", () =>
  onStage("auto", async (stage) => {
    const worker = await stage.worker("gpu", await slowTrainer(stage));
    const file = await stage.package();
    // These labels refer to a video that only the client has.
    const labels = join(stage.folder, "labels.slp");
    await writeOutsideLabels(labels, ["C:\\ann\\clip.mp4"]);
    await Deno.writeTextFile(join(stage.folder, "clip.mp4"), "frames");
    const first = stage.lab.start([
      "train",
      labels,
      "--json",
      "--verbose",
      ...await slowTraining(stage, 1_000),
    ]);
    await first.line(({ event }) => event === "started", "that the training started", HANG_MS);
    const busy = stage.train(file, [...await slowTraining(stage, 1), "--no-wait"]);
    await assertRefused(stage, busy, 6, /: gpu is busy/);
    // A dry run succeeds, because the job could wait for the worker.
    await endsWith(stage.train(file, [...await slowTraining(stage, 1), "--dry-run"]), 0);
    first.signal("SIGINT");
    const { stderr } = await endsWith(first, 130);
    assert.match(stderr, /Uploading 1 video \(6 B\)/);
    worker.program.signal("SIGTERM");
    await endsWith(worker.program, 0);

    await stage.worker("second", await slowTrainer(stage));
    await assertRefused(stage, stage.train(file), 6, /: second .*runner/);
    await eventually(
      "an available worker",
      async () => (await discover(stage)).workers.find(({ status }) => status === "available"),
      HANG_MS,
    );
  }));

Deno.test({
  name: "e2e: a worker with a broken trainer is flagged by discover, and gets no job",
  // The stand-in for sleap-nn is a script.
  ignore: Deno.build.os === "windows",
  fn: () =>
    onStage("auto", async (stage) => {
      const path = join(stage.folder, "sleap-nn");
      const complaint = "CUDA error: no kernel image is available for execution on the device";
      await Deno.writeTextFile(path, `#!/bin/sh\necho '${complaint}' >&2\nexit 1\n`, {
        mode: 0o755,
      });
      await stage.worker("gpu", ["--runner", "sleap-nn", "--sleap-nn", path]);
      const training = await slowTraining(stage, 1);
      const client = stage.train(await stage.package(), training);
      await assertRefused(
        stage,
        client,
        6,
        /gpu failed its sleap-nn self-test: .*does not support the GPU/,
      );
      const { stdout } = await endsWith(stage.lab.start(["discover"]), 0);
      assert.match(stdout, /no kernel image|does not support the GPU/);
    }),
});
