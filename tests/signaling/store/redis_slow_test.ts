/** Tests the Redis store and the shared identity provider against a real Redis. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { SharedIdentity } from "../../../signaling/identity/shared.ts";
import { RedisStore } from "../../../signaling/store/redis.ts";
import { testIdentity } from "../../support/contract/identity_contract.ts";
import { testStore } from "../../support/contract/store_contract.ts";
import { lacks } from "../../requirements.ts";
import { RedisLab } from "../../suites/system/harness/redis_lab.ts";

const WITH_REDIS = { ignore: lacks("redis") };

testStore("redis", async () => {
  const redis = await RedisLab.start();
  const store = await RedisStore.open(redis.url, SILENT_LOG);
  return { store, dispose: () => redis[Symbol.asyncDispose]() };
}, WITH_REDIS);

testIdentity("shared", async () => {
  const redis = await RedisLab.start();
  const time = { wallMs: Date.now() };
  const identity = new SharedIdentity(redis.url, { wallMs: () => time.wallMs }, randomBytes);
  return { identity, time, dispose: () => redis[Symbol.asyncDispose]() };
}, WITH_REDIS);

Deno.test(
  "store redis: a wrong password is reported but not shown, and lossy settings get a warning",
  WITH_REDIS,
  async () => {
    await using redis = await RedisLab.start(
      "--requirepass",
      "right",
      "--maxmemory-policy",
      "allkeys-lru",
    );
    const said: string[] = [];
    const open = (password: string) =>
      RedisStore.open(redis.url.replace("//", `//:${password}@`), {
        write: (_, text) => said.push(text),
      });
    await assert.rejects(open("hunter2"), /^(?!.*hunter2).*Cannot use Redis at 127.*WRONGPASS/);
    await (await open("right")).close();
    assert.match(said.join(), /appendonly yes.*noeviction/);
  },
);
