/** Tests the `demo` command: its report, its exit codes and its cleanup. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { z } from "zod";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { fileEntrySchema } from "../../../lib/protocol/job/manifest.ts";
import { sampled } from "../../support/test_size.ts";
import { eventually, HANG_MS, LONG_HANG_MS } from "./harness/condition.ts";
import { processesOf } from "./harness/process_table.ts";
import { programCommand } from "./harness/tested_program.ts";

/** Delay between two Ctrl-Cs. With a higher value, the demo may exit before the second. */
const IMPATIENCE_MS = 50;

/** This format must stay stable, because scripts read it. */
const reportSchema = z.strictObject({
  ok: z.literal(true),
  mesh_ms: z.number().positive(),
  discovery_ms: z.number().positive(),
  job: z.strictObject({
    id: z.string().startsWith("job-"),
    worker: z.string().startsWith("gpu-24gb-"),
    epochs: z.literal(100),
    first_loss: z.number(),
    last_loss: z.number(),
    files: z.array(fileEntrySchema).min(2),
  }),
  reelection_ms: z.number().positive(),
  /** The transport that the link used last. `--rtc werift` only rules out the native backend. */
  rtc: z.enum(["werift", "websocket", "tls"]),
});

/** A demo that runs in a folder of its own. */
interface Showing {
  /** The working directory, where the demo saves its results. */
  readonly place: string;
  /** The temporary folder, which must be empty afterwards. */
  readonly hidden: string;
  readonly child: Deno.ChildProcess;
}

async function withDemo(
  args: readonly string[],
  body: (showing: Showing) => Promise<void>,
): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-e2e-" });
  const place = join(folder, "place");
  const hidden = join(folder, "tmp");
  await Deno.mkdir(place);
  await Deno.mkdir(hidden);
  const { executable, leading } = programCommand();
  const child = new Deno.Command(executable, {
    args: [...leading, "demo", ...args],
    cwd: place,
    env: { TMPDIR: hidden, NO_COLOR: "1" },
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  try {
    await body({ place, hidden, child });
  } finally {
    for (const { pid } of processesOf(folder)) Deno.kill(pid, "SIGKILL");
    await child.status;
    await Deno.remove(folder, { recursive: true });
  }
}

async function endOf({ child }: Showing) {
  const late = setTimeout(() => child.kill("SIGKILL"), LONG_HANG_MS);
  const { code, stdout, stderr } = await child.output();
  clearTimeout(late);
  const decoder = new TextDecoder();
  return { code, stdout: decoder.decode(stdout), stderr: decoder.decode(stderr) };
}

/** Asserts that no process or temporary file remains. Returns the names of the files in `place`. */
async function leftOver({ place, hidden }: Showing): Promise<readonly string[]> {
  await eventually(
    "no process of the demo",
    () => processesOf(hidden).length === 0 ? true : undefined,
    HANG_MS,
  );
  assert.deepEqual([...Deno.readDirSync(hidden)], []);
  return [...Deno.readDirSync(place)].map(({ name }) => name);
}

Deno.test("e2e: the demo prints a valid report, and leaves only its results folder", () =>
  withDemo(["--json", "--rtc", "werift"], async (showing) => {
    const { code, stdout, stderr } = await endOf(showing);
    assert.equal(code, 0, stderr);
    const report = reportSchema.parse(JSON.parse(stdout));
    assert.ok(report.job.last_loss < report.job.first_loss);
    const way = `To reattach: sleap-rtc follow ${report.job.id}`;
    assert.ok(stderr.includes(way), `The client was not interrupted: ${stderr}`);
    const [before = "", after = ""] = stderr.split(way);
    assert.match(before, /Epoch 30\/100:/);
    assert.doesNotMatch(before, /Epoch 40|Trained in/);
    assert.match(after, /Epoch 40:.*Epoch 100:.*Trained in/s);
    const [folder, ...more] = await leftOver(showing);
    assert.ok(folder !== undefined && stderr.includes(`, in ${folder}\n`), stderr);
    assert.deepEqual(more, []);
    for (const { path, bytes, sha256 } of report.job.files) {
      assert.deepEqual(await digestFile(join(showing.place, folder, path)), { bytes, sha256 });
    }
  }));

Deno.test("e2e: the demo refuses a file that is not a package before it starts anything", () =>
  withDemo([fileURLToPath(import.meta.url), "--json"], async (showing) => {
    const { code, stdout, stderr } = await endOf(showing);
    assert.equal(code, 3);
    assert.equal(JSON.parse(stdout).ok, false);
    assert.match(stderr, /^Error: Cannot use .* as SLEAP labels/);
    assert.deepEqual(await leftOver(showing), []);
  }));

for (const moment of sampled(["Step 1", "Full mesh", "Epoch 1/", "kill -9"], 2)) {
  Deno.test(`e2e: Ctrl-C at "${moment}" ends the demo, leaving complete results or nothing`, () =>
    withDemo([], async (showing) => {
      const { child } = showing;
      let told = "";
      for await (const text of child.stdout.pipeThrough(new TextDecoderStream())) {
        if (!told.includes(moment) && (told + text).includes(moment)) {
          child.kill("SIGINT");
          // A second Ctrl-C must not interrupt the cleanup.
          await new Promise((resolve) => setTimeout(resolve, IMPATIENCE_MS));
          child.kill("SIGINT");
        }
        told += text;
      }
      const complaint = await new Response(child.stderr).text();
      assert.equal((await child.status).code, 130, told + complaint);
      assert.match(complaint, /Interrupted/);
      const left = await leftOver(showing);
      const saved = told.includes("Saved ");
      assert.equal(left.length, saved ? 1 : 0, left.join());
    }));
}
