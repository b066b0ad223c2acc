/** Plays one seeded sequence of an owner's actions, under the referee. */

import { ok } from "node:assert/strict";
import { errorMessage } from "../../../../lib/base/error_message.ts";
import { below, SeededRandom } from "../../../../lib/base/random.ts";
import { UsageError } from "../../../../lib/base/usage_error.ts";
import { drawAction, drawOpening } from "./action_choice.ts";
import { StudyReferee } from "./study_referee.ts";
import { StudyWorld } from "./study_world.ts";

const ACTIONS = 15;
/** Each answer settles one recording, and may uncover a further question about it. */
const ANSWERS_MAX = 12;

/** Where a sequence is played. */
export interface Ground {
  /** An empty folder, which becomes the study. */
  readonly root: string;
  readonly scratch: string;
  /** Whether its disk ignores case and Unicode form, so that the owner may type any spelling. */
  readonly foldsNames: boolean;
}

/**
 * Every fifth seed keeps to the common path, and other even ones use an external disk. Every third has no
 * project, so that its first export may mark a subfolder. Returns the number of exports, and of those that have asked.
 *
 * @throws {Error} With the commands so far, if the referee objects.
 */
export async function playSequence(
  seed: number,
  { root, scratch, foldsNames }: Ground,
): Promise<{ exports: number; questions: number }> {
  const random = new SeededRandom(seed);
  const typed = (name: string) =>
    foldsNames && below(2, random) ? name.toLowerCase().normalize("NFD") : name;
  const world = new StudyWorld(root, scratch, typed);
  const referee = new StudyReferee(world);
  const habits = seed % 5 === 0 ? "common" : seed % 2 === 0 ? "disk" : "any";
  const history: string[] = [];
  const counts = { exports: 0, questions: 0 };

  /** Returns the owner's answer if an export refuses. */
  async function play(command: string): Promise<string[]> {
    history.push(command);
    if (!command.startsWith("export")) return await referee.watch(command).then(() => []);
    referee.beforeExport();
    const report = await world.run(command);
    ok(report !== undefined);
    if (report instanceof UsageError) {
      const isEmpty = /has no results|only separate studies/.test(report.message);
      ok(
        isEmpty || command.includes(" without ") && /damaged/.test(report.message),
        report.message,
      );
      return [];
    }
    history.push(...[...report.warnings, ...report.problems].map((line) => `    ${line}`));
    referee.checkNothingIsLost();
    referee.readIndex(report);
    // The file is whole again, which is the answer. An export that succeeds is judged by its true poses.
    if (report.problems.length > 0) {
      return command.includes(" without ") ? [] : referee.answer(report);
    }
    referee.checkSuccess(report, command);
    return [];
  }

  async function settle(command: string): Promise<void> {
    const answers = await play(command);
    counts.exports += Number(command.startsWith("export"));
    counts.questions += Number(answers.length > 0);
    ok(habits !== "common" || answers.length === 0, "the common path has asked a question");
    for (let given = 0, next; (next = answers.shift()); given++) {
      ok(given < ANSWERS_MAX, "the export keeps refusing");
      answers.push(...await play(next));
    }
  }

  try {
    if (seed % 3 === 0) await play("delete models");
    if (habits !== "common" && below(2, random)) {
      for (const command of drawOpening(world, random, habits)) await settle(command);
    }
    for (let step = 0; step <= ACTIONS; step++) {
      const command = step < ACTIONS ? drawAction(world, random, habits) : "export";
      await settle(command);
    }
  } catch (cause) {
    throw new Error(`seed ${seed}: ${errorMessage(cause)}\n${history.join("\n")}`, { cause });
  }
  return counts;
}
