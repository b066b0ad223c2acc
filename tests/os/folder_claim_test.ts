/** Tests the claims of several nodes on one folder, without real waits. */

import { deepEqual, equal, fail, ok, rejects } from "node:assert/strict";
import { join } from "node:path";
import { CLAIM_LEASE_MS, RENEWAL_MS } from "../../lib/base/claim_decision.ts";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { CLAIM_FILE, type ClaimWait, FolderClaim } from "../../lib/os/folder_claim.ts";
import { withFolder } from "../support/condition.ts";

const NO_WAIT = meanwhile(() => fail("It waited"));

function node(host: string, folder: string): FolderClaim {
  return new FolderClaim(folder, { host, boot_id: host, machine_id: null, is_on_share: true });
}

function meanwhile(act: (ms: number) => unknown): ClaimWait {
  return { log: SILENT_LOG, delay: async (ms) => void await act(ms) };
}

/** The owner's claim looks decades old, which must not matter. */
function withOwner(body: (owner: FolderClaim, folder: string) => Promise<void>): Promise<void> {
  return withFolder(async (folder) => {
    const owner = node("gpu1", folder);
    equal(await owner.acquire(NO_WAIT), undefined);
    await Deno.utime(join(folder, CLAIM_FILE), 1, 1);
    await body(owner, folder);
  });
}

Deno.test("folder claim: a living node keeps its folder until it releases it", () =>
  withOwner(async (owner, folder) => {
    const second = node("gpu2", folder);
    equal((await second.acquire(meanwhile(() => owner.renew())))?.host, "gpu1");
    equal(await owner.acquire(NO_WAIT), undefined);
    await owner.release(SILENT_LOG);
    equal(await second.acquire(NO_WAIT), undefined);
  }));

Deno.test("folder claim: a silent node loses its folder, and leaves the new claim alone", () =>
  withOwner(async (owner, folder) => {
    let waitedMs = 0;
    equal(await node("gpu2", folder).acquire(meanwhile((ms) => waitedMs += ms)), undefined);
    ok(waitedMs >= CLAIM_LEASE_MS);
    const rival = await owner.renew();
    equal(rival?.host, "gpu2");
    await owner.release(SILENT_LOG);
    deepEqual(await owner.rival(), rival);
  }));

Deno.test("folder claim: of two nodes that take over, the later one wins", () =>
  withOwner(async (_owner, folder) => {
    const overtaken = meanwhile((ms) =>
      ms === RENEWAL_MS && node("gpu3", folder).acquire(meanwhile(() => {}))
    );
    equal((await node("gpu2", folder).acquire(overtaken))?.host, "gpu3");
  }));

Deno.test("folder claim: of twenty nodes that start at once, one gets the folder", () =>
  withFolder(async (folder) => {
    const nodes = Array.from({ length: 20 }, (_, index) => node(`gpu${index}`, folder));
    const outcomes = await Promise.allSettled(nodes.map((one) => one.acquire(NO_WAIT)));
    equal(outcomes.filter(({ status }) => status === "fulfilled").length, 1);
  }));

Deno.test("folder claim: an empty claim that is renewed keeps others out", () =>
  withOwner(async (owner, folder) => {
    await Deno.truncate(join(folder, CLAIM_FILE));
    await Deno.utime(join(folder, CLAIM_FILE), 1, 1);
    const rival = await node("gpu2", folder).acquire(meanwhile(() => owner.renew()));
    equal(rival?.host, "another computer");
  }));

Deno.test("folder claim: a removed claim is restored, and an unreadable one is not taken", () =>
  withOwner(async (owner, folder) => {
    const path = join(folder, CLAIM_FILE);
    await Deno.remove(path);
    await owner.renew();
    equal((await node("gpu2", folder).rival())?.host, "gpu1");
    await Deno.remove(path);
    await Deno.mkdir(path);
    await rejects(node("gpu2", folder).acquire(meanwhile(() => {})));
  }));
