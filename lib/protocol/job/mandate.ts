/**
 * Signs and verifies mandates. A mandate is the owner's signed permission for other workers to run
 * one exact job on their behalf.
 */

import { createHmac, timingSafeEqual } from "node:crypto";
import type { JobId, PeerId } from "../../base/id.ts";
import type { Pass } from "../member/pass.ts";
import { bindingIn, isSignedBy, ownsPeerId, type PublicKey } from "../name/identity.ts";
import { withoutCheckpoints } from "./checkpoint.ts";
import type { JobSpec } from "./job_spec.ts";
import type { Manifest } from "./manifest.ts";
import { type Mandate, runIdOf } from "./run.ts";

type Terms = Omit<Mandate, "signature" | "member_signature">;
type Job = { readonly spec: JobSpec; readonly inputs: Manifest };
type Key = { sign(bytes: Uint8Array): string };

/** Verifies that a machine is a room member, from a signature by its invite. */
export interface MemberCheck {
  admits(machine: PublicKey, pass: Pass | undefined, bytes: Uint8Array, signature: string): boolean;
}

/** Signs a mandate for `job` with the keys of the owner's machine and invite. */
export function signMandate(terms: Terms, job: Job, keys: { machine: Key; invite: Key }): Mandate {
  const bytes = signedBytes(terms, job);
  return {
    ...terms,
    signature: keys.machine.sign(bytes),
    member_signature: keys.invite.sign(bytes),
  };
}

/** Whether a current room member has authorized `job` to run as `runId`. */
export function isMandated(runId: JobId, job: Job, members: MemberCheck): boolean {
  if (job.spec.run === undefined) return false;
  const { mandate, number } = job.spec.run;
  const bytes = signedBytes(mandate, job);
  return runId === runIdOf(mandate, number) &&
    ownsPeerId(mandate.public_key, mandate.client_id) &&
    isSignedBy(mandate.public_key, bytes, mandate.signature) &&
    members.admits(mandate.public_key, mandate.pass, bytes, mandate.member_signature);
}

/** Shows a worker that `client` holds the mandate. Reveals no mandate, and works for no other machine. */
export function mandateProof({ signature }: Pick<Mandate, "signature">, client: PeerId): string {
  return createHmac("sha256", signature).update(`sleap-rtc/mandate-proof/1\n${bindingIn(client)}`)
    .digest("base64url");
}

/** Whether `proof` shows that `client` holds the mandate. */
export function isMandateProof(
  proof: string,
  mandate: Pick<Mandate, "signature">,
  client: PeerId,
): boolean {
  const text = new TextEncoder();
  const given = text.encode(proof);
  const expected = text.encode(mandateProof(mandate, client));
  return given.length === expected.length && timingSafeEqual(given, expected);
}

function signedBytes(terms: Terms, { spec: { run: _run, ...spec }, inputs }: Job): Uint8Array {
  const { job_id, client_id, pass, grace_ms, after } = terms;
  const derived = (after ?? []).flatMap(({ folders }) => folders.map(({ to }) => to));
  const files = withoutCheckpoints(inputs).files
    .filter(({ path }) => !derived.some((folder) => path.startsWith(folder)))
    .map((file) => [file.path, file.sha256]);
  const signed = [job_id, client_id, pass?.key, grace_ms, spec, files];
  const info = after === undefined
    ? ["sleap-rtc/mandate/1", ...signed]
    : ["sleap-rtc/mandate/2", ...signed, after];
  return new TextEncoder().encode(JSON.stringify(info, withSortedKeys));
}

/** Canonicalizes key order, because decoding may reorder an object's keys. */
function withSortedKeys(_key: string, value: unknown): unknown {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(
    Object.entries(value).toSorted(([one], [other]) => one < other ? -1 : 1),
  );
}
