/** Tests who may take a claimed folder. */

import { deepEqual } from "node:assert/strict";
import { CLAIM_LEASE_MS, decideClaim, type FolderClaimant } from "../../lib/base/claim_decision.ts";

const GPU1: FolderClaimant = { host: "gpu1", boot_id: "b1", machine_id: "m1", is_on_share: true };
const GPU2: FolderClaimant = { host: "gpu2", boot_id: "b2", machine_id: "m2", is_on_share: true };
const POD: FolderClaimant = { ...GPU1, machine_id: null };
const WITHOUT_IDS: FolderClaimant = { ...POD, boot_id: null };

type Row = readonly [name: string, claimant: FolderClaimant | undefined, self: FolderClaimant];

function local(node: FolderClaimant): FolderClaimant {
  return { ...node, machine_id: null, is_on_share: false };
}

const OWN: readonly Row[] = [
  ["a restart", GPU1, GPU1],
  ["a reboot", GPU1, { ...GPU1, boot_id: "b3" }],
  ["a renamed host", GPU1, { ...GPU1, host: "new" }],
  ["a reboot under a new name", GPU1, { ...GPU1, host: "new", boot_id: "b3" }],
  ["a new container on the same host", POD, { ...POD, host: "3f2a" }],
  ["a restart without IDs", WITHOUT_IDS, WITHOUT_IDS],
  ["a moved or cloned disk", local(GPU1), local(GPU2)],
  ["a damaged claim on a local disk", undefined, local(GPU1)],
];
const FOREIGN: readonly Row[] = [
  ["a second node or a requeued allocation", GPU1, GPU2],
  ["a second node with the same host name", GPU1, { ...GPU2, host: "gpu1" }],
  ["a container that has moved", POD, { ...POD, boot_id: "b2" }],
  ["a second node without IDs", WITHOUT_IDS, { ...WITHOUT_IDS, host: "gpu2" }],
  ["a client of the claimant's disk", local(GPU1), GPU2],
  ["the claimant's file server", GPU1, local(GPU2)],
  ["a damaged claim on a share", undefined, GPU1],
];
const SIGHTS = [
  { hasChanged: false, watchedMs: 0 },
  { hasChanged: false, watchedMs: CLAIM_LEASE_MS - 1 },
  { hasChanged: false, watchedMs: CLAIM_LEASE_MS },
  { hasChanged: true, watchedMs: CLAIM_LEASE_MS },
];

for (const [name, claimant, self] of OWN) {
  Deno.test(`claim: no wait for ${name}`, () => {
    const decisions = SIGHTS.map((sight) => decideClaim({ claimant, ...sight }, self));
    deepEqual(decisions, ["resume", "resume", "resume", "resume"]);
  });
}

for (const [name, claimant, self] of FOREIGN) {
  Deno.test(`claim: only silence frees the folder for ${name}`, () => {
    const decisions = SIGHTS.map((sight) => decideClaim({ claimant, ...sight }, self));
    deepEqual(decisions, ["watch", "watch", "take_over", "refuse"]);
  });
}
