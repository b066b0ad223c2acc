/** Words the answer of `why TABLE`. */

import { isAbsolute } from "node:path";
import type { OriginStep, TableOrigin } from "../../client/tables/table_origin.ts";
import { shellWord } from "../../os/shell_word.ts";
import { shownPath } from "../../os/shown_path.ts";
import { cleanText } from "../../text/terminal_text.ts";

const DIGEST_LENGTH = 12;

export function originLines(
  { table, video, file, corrected, model, steps }: TableOrigin,
): string[] {
  const poses = corrected ? "your corrections in" : "the predictions in";
  return [
    `${shownPath(table)} shows ${shownPath(video)}, with ${poses} ${shownPath(file)}.`,
    ...model === null ? [] : [`Model: ${model}`],
    ...steps.length === 0 ? ["No provenance record says how those poses were made."] : [],
    ...steps.flatMap(stepLines),
    ...corrected && steps.length > 0 ? ["That does not repeat the corrections."] : [],
  ].map((line) => line.replace(/\S.*/s, (text) => cleanText(text)));
}

function stepLines(step: OriginStep): string[] {
  const { job_id, submitted_at, sleap_nn_version: version, model_files, options, command } = step;
  const shown = (word: string) => shellWord(isAbsolute(word) ? shownPath(word) : word);
  return [
    `Job: ${job_id}, submitted ${submitted_at.slice(0, 10)}${
      version ? `, on sleap-nn ${version}` : ""
    }`,
    ...model_files.flatMap(({ path, sha256 }) =>
      sha256 === null ? [] : `  ${shownPath(path)}: SHA-256 ${sha256.slice(0, DIGEST_LENGTH)}`
    ),
    `Options: ${options.join(" ") || "the defaults"}`,
    command === null
      ? `No command repeats it, because ${step.obstacle}.`
      : `To repeat it: ${command.map(shown).join(" ")} --output repeated`,
  ];
}
