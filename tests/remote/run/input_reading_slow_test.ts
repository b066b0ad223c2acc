/** Tests that a job's inputs are hashed while the client looks for a worker. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { join } from "node:path";
import type { SubmissionEvent } from "../../../lib/remote/run/event.ts";
import { InputReading } from "../../../lib/remote/run/input_reading.ts";
import { noise } from "../../files/transfer/transfer_scene.ts";
import { fakeClock } from "../../support/clocks.ts";
import { withFolder } from "../../support/condition.ts";
import { SCRIPTED } from "./submission_scene.ts";

const MIB = 1024 * 1024;

/** Reads an 8 MiB package on a fake clock that advances by `mibMs` per MiB. */
async function read(
  mibMs: number,
  use: (reading: InputReading, events: readonly SubmissionEvent[]) => Promise<void>,
  signal = new AbortController().signal,
): Promise<void> {
  await withFolder(async (folder) => {
    const packagePath = join(folder, "labels.pkg.slp");
    await Deno.writeFile(packagePath, noise(8 * MIB));
    const request = { packagePath, spec: SCRIPTED, outputFolder: folder, reattachMs: 0 };
    const events: SubmissionEvent[] = [];
    let now = 0;
    const clock = fakeClock(() => now += mibMs);
    const watch = (event: SubmissionEvent) => void events.push(event);
    await using reading = new InputReading(request, { clock, signal, watch });
    await use(reading, events);
  });
}

Deno.test("inputs: a short read reports no progress", () =>
  read(10, async (reading, events) => {
    equal((await reading.manifest).files[0]?.bytes, 8 * MIB);
    deepEqual(events, []);
  }));

Deno.test("inputs: a long read reports progress every two seconds", () =>
  read(500, async (reading, events) => {
    await reading.manifest;
    const event = (mib: number) => ({ type: "reading", bytes: mib * MIB, bytesMax: 8 * MIB });
    deepEqual(events, [event(4), event(8)]);
  }));

Deno.test("inputs: an interruption does not wait for the read to finish", () =>
  read(10, async (reading) => {
    await rejects(reading.manifest, /Ctrl-C/);
  }, AbortSignal.abort(new Error("Ctrl-C"))));

Deno.test("inputs: reading stops when the job is abandoned", async () => {
  let manifest: Promise<unknown> = Promise.resolve();
  await read(10, (reading) => {
    manifest = reading.manifest;
    return Promise.resolve();
  });
  await rejects(manifest, /no longer needed/);
});
