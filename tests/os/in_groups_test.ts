/** Tests the order, the limit and the errors of grouped calls. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { GROUP_SIZE, mapInGroups } from "../../lib/os/in_groups.ts";

const ITEMS = Array.from({ length: 2 * GROUP_SIZE + 1 }, (_, index) => index);

Deno.test("results keep their order, and only one group runs at a time", async () => {
  let running = 0;
  let most = 0;
  const results = await mapInGroups(ITEMS, async (item) => {
    most = Math.max(most, ++running);
    await delay(ITEMS.length - item);
    running--;
    return item;
  });
  deepEqual(results, ITEMS);
  equal(most, GROUP_SIZE);
});

Deno.test("an error is thrown once its group has ended, and no further group starts", async () => {
  const ended: number[] = [];
  const mapping = mapInGroups(ITEMS, async (item) => {
    if (item === 0) throw new Error("The disk is full");
    ended.push(await delay(1, item));
  });
  await rejects(mapping, /The disk is full/);
  deepEqual(ended, ITEMS.slice(1, GROUP_SIZE));
});
