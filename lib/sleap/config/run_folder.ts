/** Restores `ckpt_dir` and `run_name` in a trained model's configuration, which SLEAP's GUI reuses. */

import { z } from "zod";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import { decodeFileName } from "../../text/name_encoding.ts";
import { editYaml, readYaml } from "./yaml_text.ts";

/** SLEAP lists only the models in this folder of the project. */
const MODELS_FOLDER = "models";

const runFolderSchema = z.object({
  trainer_config: z.object({
    ckpt_dir: z.string().optional().catch(undefined),
    run_name: z.string().optional().catch(undefined),
  }),
});
const submittedSchema = z.object({ config_content: z.string() });

/**
 * Returns `text` with the folder that the submitted configuration chose if the job is named after it,
 * and otherwise with `models`. A text that does not name the job's output as `.` is returned as it is.
 */
export function withOwnersRunFolder(text: string, spec: JobSpec): string {
  if (runFolderOf(text).ckpt_dir !== ".") return text;
  const submitted = runFolderOf(submittedSchema.safeParse(spec).data?.config_content ?? "");
  // A job's name has no `=`, as in `n=20`.
  const isNamedAfter = lettersOf(submitted.run_name ?? "") ===
    lettersOf(decodeFileName(spec.run_name));
  const values = isNamedAfter ? submitted : { ckpt_dir: MODELS_FOLDER };
  return editYaml(
    text,
    Object.entries(values).flatMap(([key, value]) =>
      value === undefined ? [] : { path: ["trainer_config", key], yaml: JSON.stringify(value) }
    ),
  );
}

function runFolderOf(text: string): z.infer<typeof runFolderSchema>["trainer_config"] {
  const read = readYaml(text);
  const parsed = runFolderSchema.safeParse("value" in read ? read.value : undefined);
  return parsed.data?.trainer_config ?? {};
}

function lettersOf(name: string): string {
  return name.replace(/[^\p{L}\p{N}]/gu, "");
}
