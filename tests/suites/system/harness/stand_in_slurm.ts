/** Stand-ins for Slurm's commands, which run each job on this machine and at once. */

import { join } from "node:path";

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
{ $NODE sh -c "$script" & echo $! >"$JOBS/pid.$$"; wait; rm "$JOBS/$$"; } >/dev/null 2>&1 &
echo $$`,
  squeue: `cd "$JOBS"
for id in [0-9]*; do
  if read -r name <"$id"; then echo "$id|$name|RUNNING||"; fi
done 2>/dev/null`,
  scancel: `kill "$(cat "$JOBS/pid.$1")"`,
};

/** A cluster. */
export interface StandInSlurm {
  /** The variables with which a program finds it. */
  readonly env: Readonly<Record<string, string>>;
  /** Returns the process IDs of its running jobs. */
  running(): number[];
}

/**
 * Writes the commands to `folder`, where they also keep their jobs.
 *
 * @param node The wrapper command that runs each job. Its words must have no spaces.
 */
export async function standInSlurm(
  folder: string,
  node: readonly string[] = [],
): Promise<StandInSlurm> {
  await Deno.mkdir(folder, { recursive: true });
  for (const [name, script] of Object.entries(COMMANDS)) {
    await Deno.writeTextFile(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }
  return {
    env: { JOBS: folder, NODE: node.join(" "), PATH: `${folder}:${Deno.env.get("PATH")}` },
    running() {
      const names = new Set([...Deno.readDirSync(folder)].map(({ name }) => name));
      return [...names].filter((id) => names.has(`pid.${id}`))
        .map((id) => Number(Deno.readTextFileSync(join(folder, `pid.${id}`))));
    },
  };
}
