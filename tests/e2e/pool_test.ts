/** One proof of `prove-pool` on stand-ins for Slurm's commands, which run each job here and at once. */

import { join } from "node:path";
import { Program } from "../../lib/lab/program.ts";
import { endsWith } from "./stage/stage.ts";
import { BIN } from "./stage/tested_program.ts";

const COMMANDS = {
  sinfo: "",
  sbatch: `script=$(cat)
for word; do
  case $word in
    --test-only) exit ;;
    --job-name=*) name=\${word#*=} ;;
  esac
done
echo "$name" >"$JOBS/$$"
{ sh -c "$script" & echo $! >"$JOBS/pid.$$"; wait; rm "$JOBS/$$"; } >/dev/null 2>&1 &
echo $$`,
  squeue: `cd "$JOBS"
for id in [0-9]*; do
  if read -r name <"$id"; then echo "$id|$name|RUNNING||"; fi
done 2>/dev/null`,
  scancel: `kill "$(cat "$JOBS/pid.$1")"`,
};

Deno.test("e2e: a pool starts a worker, is restarted, and serves the results after it has left", async () => {
  const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-e2e-" });
  for (const [name, script] of Object.entries(COMMANDS)) {
    await Deno.writeTextFile(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  const proof = new Program({
    script: "scripts/proof_pool.ts",
    args: ["overnight", ...(BIN === undefined ? [] : ["--bin", BIN])],
    env: { JOBS: folder, PATH: `${folder}:${Deno.env.get("PATH")}` },
    cwd: folder,
  });
  try {
    await endsWith(proof, 0, 300_000);
  } finally {
    await proof.end();
    await Deno.remove(folder, { recursive: true });
  }
});
