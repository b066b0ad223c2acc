/** The properties that announce a hold on a worker. The rules are in docs/sharing.md#holds. */

import { personOf } from "../member/person.ts";
import type { JobClient } from "../name/peer_name.ts";
import { declaredProperties, propertyOf } from "./property.ts";
import type { Metadata } from "./worker.ts";

/** Reserves a worker for one person's jobs until a deadline. */
export interface WorkerHold {
  readonly person: string;
  /** Milliseconds since 1970, by the worker's clock. */
  readonly untilMs: number;
}

/** The properties of a worker under `hold`. */
export function holdProperties(hold: WorkerHold | undefined): Metadata["properties"] {
  if (hold === undefined) return {};
  return declaredProperties({ held_for: hold.person, held_until_ms: hold.untilMs });
}

/** The hold on `worker`, if there is one. The worker withdraws it when the time is up. */
export function holdOn(worker: { readonly metadata: Metadata }): WorkerHold | undefined {
  const person = propertyOf(worker.metadata, "held_for");
  const untilMs = propertyOf(worker.metadata, "held_until_ms");
  if (person === undefined || untilMs === undefined) return undefined;
  return { person, untilMs };
}

/** The hold that keeps `client` off `worker`, if there is one. */
export function holdAgainst(
  worker: { readonly metadata: Metadata },
  client: JobClient,
): WorkerHold | undefined {
  const hold = holdOn(worker);
  return hold === undefined || hold.person === personOf(client) ? undefined : hold;
}
