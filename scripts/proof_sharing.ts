/** `deno task prove-sharing [SEEDS]`: simulates overloaded labs, one JSON line each, the worst figures last. */

import { systemIo } from "../lib/cli/terminal/io.ts";
import { sumOver } from "../lib/mesh/ledger/usage.ts";
import { SharedLab } from "../tests/sim/sharing/shared_lab.ts";
import { judgeSharing } from "../tests/sim/sharing/sharing_referee.ts";

const io = systemIo();
const seeds = Number(Deno.args[0] ?? 20);
if (!Number.isInteger(seeds) || seeds < 1) {
  io.err(`Expected how many labs to simulate, got ${Deno.args[0]}`);
  Deno.exit(2);
}
const verdicts = Array.from({ length: seeds }, (_, index) => {
  const verdict = judgeSharing(new SharedLab(index + 1).run());
  io.out(JSON.stringify({ seed: index + 1, ...verdict }));
  return verdict;
});
const worst = (["longest_job_wait_h", "longest_person_wait_h", "share_ratio"] as const)
  .map((figure) => [figure, Math.max(...verdicts.map((verdict) => verdict[figure]))]);
const jobs = sumOver(verdicts, ({ jobs }) => jobs);
const violations = sumOver(verdicts, ({ violations }) => violations.length);
io.out(JSON.stringify({ seeds, jobs, ...Object.fromEntries(worst), violations }));
Deno.exit(violations === 0 ? 0 : 1);
