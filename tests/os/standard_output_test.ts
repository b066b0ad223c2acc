/** Tests the queue of lines for a log file whose disk hangs or fails. */

import { deepEqual, equal } from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { BACKLOG_LENGTH_MAX, LineQueue } from "../../lib/os/standard_output.ts";
import { HICCUP } from "../support/failing_calls.ts";

/** A stream that appends to `file` once `ready` resolves. */
function streamTo(file: string[], ready: () => Promise<void> = () => Promise.resolve()) {
  const writeSync = (bytes: Uint8Array) => {
    file.push(new TextDecoder().decode(bytes));
    return bytes.length;
  };
  return { writeSync, write: (bytes: Uint8Array) => ready().then(() => writeSync(bytes)) };
}

Deno.test("line queue: two streams keep their order through a hiccup", async () => {
  const file: string[] = [];
  let writes = 0;
  const out = streamTo(file, () => ++writes === 1 ? Promise.reject(HICCUP) : Promise.resolve());
  const queue = new LineQueue((count) => file.push(`lost ${count}`));
  queue.push(out, "a");
  queue.push(streamTo(file), "b");
  queue.push(out, "c");
  await queue.flush();
  equal(file.join(""), "a\nb\nc\n");
});

Deno.test("line queue: lines beyond the limit are counted, and reported after the hang", async () => {
  const file: string[] = [];
  const hung = Promise.withResolvers<void>();
  const out = streamTo(file, () => hung.promise);
  const queue: LineQueue = new LineQueue((count) => queue.push(out, `lost ${count}`));
  for (const line of ["first", "x".repeat(BACKLOG_LENGTH_MAX), "a", "b"]) {
    queue.push(out, line);
    await setImmediate();
  }
  hung.resolve();
  await queue.flush();
  equal(file.join("").replace(/x+/, "x"), "first\nx\nlost 2\n");
});

Deno.test("line queue: a line just before an exit is written once", async () => {
  const file: string[] = [];
  const queue = new LineQueue((count) => file.push(`lost ${count}`));
  queue.push(streamTo(file), "Error");
  queue.flushSync();
  deepEqual(file, ["Error\n"]);
  await queue.flush();
  deepEqual(file, ["Error\n"]);
});
