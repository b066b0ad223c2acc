/** Provides clients, jobs and inputs for slot tests, and renders each effect as one line. */

import { isJobId, isPeerId, isRequestId } from "../../../../lib/base/id.ts";
import { instant } from "../../../../lib/base/time.ts";
import { sha256Of } from "../../../../lib/files/transfer/file_digest.ts";
import type { JobSpec } from "../../../../lib/protocol/job/job_spec.ts";
import type { Manifest } from "../../../../lib/protocol/job/manifest.ts";
import { JobSlot } from "../../../../lib/worker/core/slot/slot.ts";
import type { SlotEffect } from "../../../../lib/worker/core/slot/slot_effect.ts";
import type { SlotInput } from "../../../../lib/worker/core/slot/slot_input.ts";

type Said<Type extends SlotInput["type"]> = Extract<SlotInput, { type: Type }>;

/** A client. */
export const ADA = named("ada-aaaaaaaaaaaaaaaaaaaa", isPeerId);
/** Another process of Ada's installation. */
export const ADA_AGAIN = named("ada2-aaaaaaaaaaaaaaaaaaaa", isPeerId);
/** Another client. */
export const BOB = named("bob-bbbbbbbbbbbbbbbbbbbb", isPeerId);
/** The default test job. */
export const ONE = named("job-one11111", isJobId);
/** Another job. */
export const TWO = named("job-two22222", isJobId);
/** The ID of every request. */
export const ASK = named("r1", isRequestId);
/** A demo training of three epochs. */
export const SPEC: JobSpec = {
  kind: "train",
  runner: "demo",
  package: "fly.pkg.slp",
  run_name: "fly",
  max_epochs: 3,
};
/** A job's inputs, which the tests also use as its results. */
export const INPUTS: Manifest = {
  files: [{ path: "fly.pkg.slp", bytes: 7, sha256: sha256Of("a".repeat(64)) }],
};
/** Ada reserves the slot for the first job. */
export const RESERVE: Said<"reserve"> = {
  type: "reserve",
  client: ADA,
  requestId: ASK,
  jobId: ONE,
  spec: SPEC,
  inputs: INPUTS,
};
/** Ada starts the job. */
export const START: Said<"start"> = { type: "start", client: ADA, requestId: ASK, jobId: ONE };
/** The job's inputs have arrived. */
export const COMPLETE: Said<"inputs_complete"> = { type: "inputs_complete", jobId: ONE };
/** The job ends successfully. */
export const DONE: Said<"ended"> = {
  type: "ended",
  verdict: { type: "done", results: INPUTS, isStoppedEarly: false },
};
/** Ada cancels the job, discarding its results. */
export const CANCEL: Said<"end"> = {
  type: "end",
  how: "cancel",
  client: ADA,
  requestId: ASK,
  jobId: ONE,
};
/** Ada stops the job early, keeping its results. */
export const STOP: Said<"end"> = { ...CANCEL, how: "stop" };

function named<Name extends string>(text: string, form: (text: string) => text is Name): Name {
  if (!form(text)) throw new Error(`Expected a well-formed name, got ${text}`);
  return text;
}

export function slot(): JobSlot {
  return new JobSlot();
}

export function line(effect: SlotEffect): string {
  switch (effect.type) {
    case "tell": {
      const { message } = effect;
      const code = message.type === "job_refused" ? ` ${message.code}` : "";
      return `tell ${effect.client.slice(0, 3)} ${message.type}${code}`;
    }
    case "subscribe":
      return `subscribe ${effect.client.split("-")[0]}`;
    case "report":
      return `report ${effect.event.sequence} ${effect.event.type}`;
    case "end":
      return `end ${effect.how}`;
    case "prepare":
    case "run":
    case "discard":
      return `${effect.type} ${effect.jobId}`;
    case "status":
      return `status ${effect.status} ${effect.currentJob?.client_id.slice(0, 3) ?? "-"}`;
    case "wake":
      return `wake ${effect.at}`;
    default:
      return effect satisfies never;
  }
}

/** Applies `inputs` at time 0, and returns the effects of `last` at `now`. */
export function after(inputs: readonly SlotInput[], last: SlotInput, now = 0): string[] {
  const one = slot();
  for (const input of inputs) one.step(input, instant(0));
  return one.step(last, instant(now)).map(line);
}
