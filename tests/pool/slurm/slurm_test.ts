/** Tests the options and variables that a pool passes to Slurm's commands. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { join } from "node:path";
import { type Log, SILENT_LOG } from "../../../lib/base/log.ts";
import { PoolFolder } from "../../../lib/pool/slurm/pool_folder.ts";
import { sbatchOptionFault } from "../../../lib/pool/slurm/sbatch.ts";
import { SubmitLimitError } from "../../../lib/pool/slurm/scheduler.ts";
import { Slurm } from "../../../lib/pool/slurm/slurm.ts";
import { withFolder } from "../../support/condition.ts";

const COMMANDS = ["sbatch", "squeue", "scancel"];
const RECORD = `#!/bin/sh
env | grep -E '^(SBATCH_|SLURM_CLUSTERS)' | sort >"$0.env"
echo "$@" >"$0.args"
cat >"$0.input"
case $0 in *sbatch) echo '7;gpu' ;; esac
`;

function slurmIn(
  folder: string,
  { sbatchOptions = [], variables = {}, log = SILENT_LOG }: {
    sbatchOptions?: string[];
    variables?: Record<string, string>;
    log?: Log;
  },
): Slurm {
  return new Slurm({
    jobName: (seat) => `pool-${seat}`,
    command: () => ["printenv", "SLEAP_RTC_HOME"],
    walltimeMs: 60_000,
    sbatchOptions,
    folder: new PoolFolder(folder, join(folder, "invite")),
    environment: { PATH: `${folder}:${Deno.env.get("PATH")}`, ...variables },
    log,
  });
}

/** Submits, lists and cancels a job, and returns a reader for what the commands recorded. */
async function exercise(
  folder: string,
  sbatchOptions: string[],
  variables: Record<string, string>,
) {
  for (const name of COMMANDS) {
    await Deno.writeTextFile(join(folder, name), RECORD, { mode: 0o755 });
  }
  const slurm = slurmIn(folder, { sbatchOptions, variables });
  const id = await slurm.submit(1);
  await slurm.list();
  await slurm.cancel(id);
  return (file: string) => Deno.readTextFileSync(join(folder, file)).trim();
}

const ignore = Deno.build.os === "windows";

Deno.test(
  "slurm: all commands address the same cluster",
  { ignore },
  () =>
    withFolder(async (folder) => {
      const cases: [string[], Record<string, string>][] = [
        [[], { SBATCH_CLUSTERS: "gpu", SLURM_CLUSTERS: "cpu" }],
        [[], { SLURM_CLUSTERS: "gpu" }],
        [["-M", "gpu"], { SBATCH_CLUSTERS: "cpu" }],
        [["-Mcpu", "--clusters=gpu"], { SLURM_CLUSTERS: "all" }],
      ];
      for (const [options, variables] of cases) {
        equal(sbatchOptionFault(options, variables), undefined);
        const read = await exercise(folder, options, variables);
        deepEqual(
          COMMANDS.map((name) => read(`${name}.env`)),
          COMMANDS.map(() => "SLURM_CLUSTERS=gpu"),
        );
      }
      match(sbatchOptionFault(["--clusters", "a,b"]) ?? "", /one cluster, not on `a,b`/);
      match(sbatchOptionFault([], { SBATCH_CLUSTERS: "all" }) ?? "", /one cluster, not on `all`/);
    }),
);

Deno.test(
  "slurm: variables cannot set the options that a pool reserves",
  { ignore },
  () =>
    withFolder(async (folder) => {
      const read = await exercise(folder, [], {
        SBATCH_ACCOUNT: "lab",
        SBATCH_ARRAY_INX: "1-4",
        SBATCH_ERROR: "errors.txt",
        SBATCH_EXPORT: "NONE",
        SBATCH_WAIT: "1",
        SBATCH_WAIT_ALL_NODES: "1",
        SLEAP_RTC_HOME: "/home/o'neill/rtc",
      });
      equal(read("sbatch.env"), "SBATCH_ACCOUNT=lab\nSBATCH_WAIT_ALL_NODES=1");
      match(read("sbatch.args"), / --export=ALL --chdir=\/$/);
      // As after `--export=NONE`.
      const job = new Deno.Command("/bin/sh", {
        args: ["-c", read("sbatch.input")],
        clearEnv: true,
      });
      equal(new TextDecoder().decode((await job.output()).stdout), "/home/o'neill/rtc\n");
    }),
);

/** A site that gives a job one CPU and 1 GB. `policy` is shell code that may refuse a submission. */
async function writeSite(folder: string, policy: string): Promise<void> {
  const scripts = {
    sbatch: `${policy}
      echo "$@" >"$0.args"
      echo "sbatch: Job 7 to start at 2027-01-04T12:00:00 using 1 processors on nodes n1 in partition gpu" >&2
      echo 7`,
    scontrol: "echo DefMemPerNode=1024",
    sinfo: "echo '64|512000|gpu:4'",
  };
  for (const [name, script] of Object.entries(scripts)) {
    await Deno.writeTextFile(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
}

Deno.test(
  "slurm: CPUs and memory are requested only if the site accepts that",
  { ignore },
  () =>
    withFolder(async (folder) => {
      const warnings: string[] = [];
      const log: Log = { write: (level, text) => level === "warning" && warnings.push(text) };
      const submitted = async (policy: string) => {
        await writeSite(folder, policy);
        equal(await slurmIn(folder, { log }).submit(1), "7");
        return await Deno.readTextFile(join(folder, "sbatch.args"));
      };
      match(await submitted(""), /^--parsable --cpus-per-task=4 --mem=16384M --nodes/);
      deepEqual(warnings, []);
      const refusal = 'case "$*" in *--mem=*) echo "Do not set memory" >&2; exit 1 ;; esac';
      match(await submitted(refusal), /^--parsable --nodes/);
      match(warnings.join(), /default CPUs and memory \(Do not set memory\)/);
    }),
);

Deno.test(
  "slurm: only a limit on the number of jobs counts as temporary",
  { ignore },
  () =>
    withFolder(async (folder) => {
      const slurm = slurmIn(folder, {});
      const refuse = (reason: string) =>
        writeSite(
          folder,
          `echo "sbatch: error: ${reason}" >&2
        echo "Job violates accounting/QOS policy (job submit limit, user's size and/or time limits)" >&2
        exit 1`,
        );
      for (const reason of ["QOSMaxSubmitJobPerUserLimit", "AssocGrpSubmitJobsLimit"]) {
        await refuse(reason);
        await rejects(slurm.submit(1), SubmitLimitError);
      }
      await refuse("QOSMaxWallDurationPerJobLimit");
      await rejects(slurm.submit(1), (error) => !(error instanceof SubmitLimitError));
      // A pool that started at the limit sizes its workers at its first submission.
      await writeSite(folder, "");
      await slurm.submit(1);
      ok((await Deno.readTextFile(join(folder, "sbatch.args"))).includes("--cpus-per-task=4"));
    }),
);
