/** Tests that a trainer's output passes through its journal despite a hiccup of the disk. */

import { deepEqual, throws } from "node:assert/strict";
import { join } from "node:path";
import { JournalFollower } from "../../../lib/worker/trainer/journal_follower.ts";
import { JournalWriter } from "../../../lib/worker/trainer/journal_writer.ts";
import { withFolder } from "../../support/condition.ts";
import { failCalls, HICCUP } from "../../support/failing_calls.ts";

const lineOf = (text: string) => `${JSON.stringify({ stream: "stdout", text })}\n`;

Deno.test("journal: each line arrives once, although both sides must open it again", () =>
  withFolder(async (folder) => {
    const path = join(folder, "output.jsonl");
    await Deno.writeTextFile(path, "");
    const heard: string[] = [];
    const writer = new JournalWriter(path);
    const follower = new JournalFollower(path, 0, ({ text }) => heard.push(text));
    await writer.append(lineOf("a") + lineOf("b").slice(0, 9));
    follower.read();
    writer.close();
    follower.close();
    {
      using _failing = failCalls(path, "openSync");
      writer.append(lineOf("b").slice(9));
      throws(() => follower.read(), HICCUP);
    }
    await writer.append(lineOf("c"));
    follower.read();
    writer.close();
    follower.close();
    deepEqual(heard, ["a", "b", "c"]);
  }));
