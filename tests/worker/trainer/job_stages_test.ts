/** Tests how one process runs the stages of a job, with shell scripts as stages. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { namesIn } from "../../../lib/os/folder_content.ts";
import { selfCommand } from "../../../lib/os/self_command.ts";
import { ALONE_VARIABLE } from "../../../lib/sleap/runner/memory_request.ts";
import { STOP_REQUEST_VARIABLE } from "../../../lib/sleap/runner/python_entry.ts";
import { reductionsIn } from "../../../lib/sleap/runner/warning_outcome.ts";
import { runStages } from "../../../lib/worker/trainer/job_stages.ts";
import { until, withFolder } from "../../support/condition.ts";

const SILENT = { out() {}, err() {} };

function test(what: string, body: (folder: string) => Promise<void>): void {
  Deno.test({
    name: `job stages: ${what}`,
    ignore: Deno.build.os === "windows",
    fn: () => withFolder(body),
  });
}

/** Writes a plan that runs `scripts`, and returns its path. */
async function planOf(folder: string, scripts: readonly string[]): Promise<string> {
  const stages = scripts.map((script, index) => {
    return {
      title: `Stage ${index + 1}`,
      executable: "/bin/sh",
      args: ["-c", script],
      is_cleanup: script.includes("# cleanup"),
      is_cpu_only: script.includes("# cpu"),
      ...script.endsWith("# optional") && {
        optional: { loss: "No table", warnings: `${folder}/warnings`, scratch: `${folder}/half` },
      },
      ...script.endsWith("# measure") && {
        optional: { loss: "Not measured", scratch: `${folder}/half` },
      },
    };
  });
  const plan = join(folder, "stages.json");
  await Deno.writeTextFile(plan, JSON.stringify({ stages }));
  return plan;
}

const runs: [string, (folder: string) => string[], number, string[]][] = [
  [
    "stages run in order",
    (folder) => [`echo a > ${folder}/a`, `cat ${folder}/a > ${folder}/b`],
    0,
    ["a", "b"],
  ],
  [
    "no stage runs after a failed one",
    (folder) => [`echo a > ${folder}/a; exit 3`, `echo b > ${folder}/b`],
    3,
    ["a"],
  ],
  [
    "cleanup follows a failure, which still counts",
    (folder) => ["exit 3", `touch ${folder}/a`, `touch ${folder}/b # cleanup`],
    3,
    ["b"],
  ],
  [
    "an optional cleanup that fails does not fail the job",
    (folder) => [`touch ${folder}/a`, "kill -KILL $$ # cleanup # optional"],
    0,
    ["a"],
  ],
  [
    "a required cleanup that fails does",
    (folder) => [`touch ${folder}/a`, "exit 4 # cleanup", `touch ${folder}/b # optional`],
    4,
    ["a"],
  ],
  ["it does not hide an earlier failure", () => ["exit 3", "exit 4 # cleanup"], 3, []],
  [
    "an optional stage that fails leaves a warning and no half file, and the next one runs",
    (folder) => [`touch ${folder}/half; exit 3 # optional`, `touch ${folder}/b # optional`],
    0,
    ["b", "warnings"],
  ],
  [
    "no optional stage after a failure",
    (folder) => ["exit 3", `touch ${folder}/b # optional`],
    3,
    [],
  ],
  [
    "an optional stage that a scheduler ends does not count as finished",
    (folder) => [`touch ${folder}/half; kill -TERM $$ # optional`, `touch ${folder}/b`],
    143,
    [],
  ],
  [
    "nor does one that catches the signal",
    (folder) => ["exit 143 # optional", `touch ${folder}/b`],
    143,
    [],
  ],
  [
    "a signal between two stages does not make the job look finished",
    (folder) => [`touch ${folder}/a; kill -TERM $PPID`, `touch ${folder}/b`],
    143,
    ["a"],
  ],
  [
    "no stage runs after a killed one",
    (folder) => ["kill -KILL $$", `echo b > ${folder}/b`],
    137,
    [],
  ],
];
for (const [what, scripts, code, left] of runs) {
  test(what, async (folder) => {
    const lines: string[] = [];
    const plan = await planOf(folder, scripts(folder));
    equal(await runStages(plan, { ...SILENT, out: (line) => lines.push(line) }), code);
    const names = (await Array.fromAsync(Deno.readDir(folder))).map(({ name }) => name).toSorted();
    deepEqual(names.filter((name) => name !== "stages.json"), left);
    match(lines.join(), /^Stage 1/);
  });
}

test("a job's only step has no title in the log", async (folder) => {
  const titlesOf = async (scripts: string[]) => {
    const lines: string[] = [];
    await runStages(await planOf(folder, scripts), { ...SILENT, out: (line) => lines.push(line) });
    return lines.length;
  };
  equal(await titlesOf(["exit 3", "true # measure"]), 0);
  equal(await titlesOf(["exit 3", "true # optional", "true # measure"]), 1);
});

test("the warning says what is missing and how its stage ended", async (folder) => {
  const plan = await planOf(folder, ["kill -KILL $$ # optional", "exit 3 # optional"]);
  equal(await runStages(plan, SILENT), 0);
  match(
    await Deno.readTextFile(join(folder, "warnings")),
    /^No table, because .* lack of memory.*\nNo table, because .* exit code 3.*\n$/,
  );
});

test("a killed stage without a GPU runs once more, alone", async (folder) => {
  const attempt = `echo "alone=$${ALONE_VARIABLE}" >> ${folder}/attempts`;
  const plan = await planOf(folder, [
    `${attempt}; [ "$${ALONE_VARIABLE}" ] || kill -KILL $$ # cpu`,
    `${attempt}; kill -KILL $$ # cpu # optional`,
  ]);
  equal(await runStages(plan, SILENT), 0);
  equal(await Deno.readTextFile(join(folder, "attempts")), "alone=\nalone=1\n".repeat(2));
  match(await Deno.readTextFile(join(folder, "warnings")), /^No table, .* lack of memory.*\n$/);
});

test("no stage starts after a stop request, even without a signal", async (folder) => {
  const request = join(folder, "stop_request.json");
  Deno.env.set(STOP_REQUEST_VARIABLE, request);
  try {
    const plan = await planOf(folder, [`touch ${request}`, `touch ${folder}/b`]);
    equal(await runStages(plan, SILENT), 0);
    equal(existsSync(join(folder, "b")), false);
  } finally {
    Deno.env.delete(STOP_REQUEST_VARIABLE);
  }
});

test("a stop during an optional stage names that stage and the skipped ones", async (folder) => {
  const request = join(folder, "stop_request.json");
  Deno.env.set(STOP_REQUEST_VARIABLE, request);
  try {
    const optional = `touch ${folder}/half ${request}; kill -TERM $$ # optional`;
    equal(await runStages(await planOf(folder, ["true", optional, optional]), SILENT), 0);
    equal(existsSync(join(folder, "half")), false);
    equal(
      await Deno.readTextFile(join(folder, "warnings")),
      "No table, because the job was stopped.\n".repeat(2),
    );
  } finally {
    Deno.env.delete(STOP_REQUEST_VARIABLE);
  }
});

test("a stopped stage can exit cleanly, and no later stage starts", async (folder) => {
  const stops =
    `trap 'echo kept > ${folder}/kept; exit 0' INT; touch ${folder}/up; while :; do sleep 0.02; done`;
  const plan = await planOf(folder, [stops, `touch ${folder}/next`]);
  const { executable, leading } = selfCommand();
  const child = new Deno.Command(executable, {
    args: [...leading, "job-stages", "--plan", plan],
    env: { [STOP_REQUEST_VARIABLE]: join(folder, "stop") },
    stdin: "null",
    stdout: "null",
    stderr: "null",
    detached: true,
  }).spawn();
  try {
    await until("the first stage", () => existsSync(join(folder, "up")));
    await Deno.writeTextFile(join(folder, "stop"), "");
    Deno.kill(-child.pid, "SIGINT");
  } catch (error) {
    Deno.kill(-child.pid, "SIGKILL");
    throw error;
  } finally {
    equal((await child.status).code, 0);
  }
  const names = (await Array.fromAsync(Deno.readDir(folder))).map(({ name }) => name).toSorted();
  deepEqual(names, ["kept", "stages.json", "stop", "up"]);
});

test("a model that ignores its stop request is ended with its children", async (folder) => {
  const at = (name: string) => join(folder, name);
  const files = { request: at("ask"), stop: at("stop"), started: at("up"), ended: at("over") };
  const hangs = `trap '' INT; sleep 60 & echo $! > ${at("child")}; touch ${files.request}; wait`;
  const stages = [
    { title: "First", executable: "/bin/sh", args: ["-c", hangs], stop_files: files },
    { title: "Second", executable: "/bin/sh", args: ["-c", `touch ${at("next")}`] },
  ];
  await Deno.writeTextFile(at("stages.json"), JSON.stringify({ stages }));
  equal(await runStages(at("stages.json"), SILENT, { stopLimitMs: 50 }), 0);
  equal(existsSync(at("next")), true);
  const args = ["-o", "stat=", "-p", (await Deno.readTextFile(at("child"))).trim()];
  const { stdout } = await new Deno.Command("ps", { args }).output();
  match(new TextDecoder().decode(stdout), /^(Z|$)/);
});

const MEMORY = "echo 'torch.OutOfMemoryError: CUDA out of memory' >&2; exit 3";
const retries: [string, script: string, sizes: string, code: number, last: RegExp][] = [
  [
    "the batch is halved until it fits",
    `[ $size -le 3 ] || { ${MEMORY}; }`,
    "12 6 3",
    0,
    /size 3\.$/,
  ],
  ["a batch of one is the last attempt", MEMORY, "12 6 3 1", 3, /memory \(at batch size 1\)$/],
  ["another error is not retried", "echo 'KeyError: a' >&2; exit 4", "12", 4, /^KeyError/],
  ["a handled memory error is not retried", `(${MEMORY}); exit 0`, "12", 0, /memory$/],
  [
    "a trained model is not lost to its evaluation",
    `echo 'Finished training at: noon'; ${MEMORY}`,
    "12",
    3,
    /memory$/,
  ],
  [
    "a stopped job is not retried",
    `touch $${STOP_REQUEST_VARIABLE}; ${MEMORY}`,
    "12",
    3,
    /memory$/,
  ],
];
for (const [what, script, sizes, code, last] of retries) {
  test(what, async (folder) => {
    const at = (name: string) => join(folder, name);
    const warnings = at("model/warnings");
    const noted = `size=\${1:-12}; echo $size >> ${at("sizes")}`;
    const args = ["-c", `${noted}; mkdir -p ${at("model")}/$size; ${script}`, "sh"];
    const retry = { step: "It", size: 12, args: ["{batch_size}"], warnings, folder: at("model") };
    const stages = [{ title: "Training", executable: "/bin/sh", args, retry }];
    await Deno.writeTextFile(at("stages.json"), JSON.stringify({ stages }));
    const errors: string[] = [];
    Deno.env.set(STOP_REQUEST_VARIABLE, at("stop"));
    try {
      const output = { ...SILENT, err: (line: string) => errors.push(line) };
      equal(await runStages(at("stages.json"), output), code);
    } finally {
      Deno.env.delete(STOP_REQUEST_VARIABLE);
    }
    const tried = (await Deno.readTextFile(at("sizes"))).trim().split("\n");
    equal(tried.join(" "), sizes);
    match(errors.at(-1) ?? "", last);
    const to = Number(tried.at(-1));
    deepEqual((await namesIn(at("model"))).toSorted(), to === 12 ? ["12"] : [`${to}`, "warnings"]);
    if (to === 12) return;
    const recorded = (await Deno.readTextFile(warnings)).split("\n");
    deepEqual(reductionsIn(recorded), [{ step: "It", from: 12, to }]);
  });
}

test("an invalid plan is refused", async (folder) => {
  const plan = join(folder, "stages.json");
  await Deno.writeTextFile(plan, '{"stages": []}');
  await rejects(runStages(plan, SILENT), /Cannot read the job's stages/);
});
