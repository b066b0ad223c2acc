/** Plays one day, and prints the verdict. `days.ts` starts it with the seed. */

import { join } from "node:path";
import { systemIo } from "../../../../lib/cli/terminal/io.ts";
import { Stage } from "../harness/stage.ts";
import { DayLab } from "./day_lab.ts";
import { openNetlab } from "./day_network.ts";
import { playEvening } from "./evening.ts";
import { generateDay } from "./generator.ts";
import { playSteps } from "./player.ts";
import { judgeDay } from "./referee.ts";

const [seed] = Deno.args;
const schedule = generateDay(Number(seed));
const net = schedule.hasNetwork && await openNetlab(schedule);
const stage = await Stage.open(net && { site: net });
const lab = new DayLab(stage, schedule, net);
const findings: string[] = [];
try {
  await lab.open();
  await playSteps(lab.schedule.steps, lab);
  findings.push(...judgeDay(await playEvening(lab)));
} catch (error) {
  findings.push(`The day could not be played: ${error instanceof Error ? error.stack : error}`);
}
if (findings.length > 0) await saveLogs();
systemIo().out(JSON.stringify({ findings }));
// The processes and mounts end with their namespaces.
Deno.exit(0);

/** The machines' disks disappear with this process, so their content is copied. */
async function saveLogs(): Promise<void> {
  const logs = join(stage.folder, "logs");
  await Deno.mkdir(logs);
  const programs = [
    ...(lab.network?.servers ?? [stage.lab.server]).map((program) => ({ name: "server", program })),
    ...lab.workers.flatMap(({ name, programs }) => programs.map((program) => ({ name, program }))),
    ...lab.commands.map(({ record, program }) => ({ name: record.text, program })),
  ];
  for (const { name, program: { pid, text } } of programs) {
    const file = join(logs, `${pid} ${name}.log`.replaceAll(" ", "_"));
    await Deno.writeTextFile(file, text.stderr + text.stdout);
  }
  if (lab.network !== undefined) {
    await Deno.writeTextFile(join(logs, "network.json"), JSON.stringify(lab.network.record()));
  }
  const args = ["-a", join(stage.folder, "machines"), join(logs, "machines")];
  await new Deno.Command("cp", { args }).output();
}
