/** Tests that the bus behaves on a real Redis as it does in the simulator. */

import assert from "node:assert/strict";
import { pick, SeededRandom } from "../../../lib/base/random.ts";
import { instant } from "../../../lib/base/time.ts";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { RedisBus } from "../../../signaling/cluster/redis_bus.ts";
import type { BusCommand, BusEvent } from "../../../signaling/ownership/bus.ts";
import { lacks } from "../../requirements.ts";
import { SimBus } from "../../suites/sim/cluster/sim_bus.ts";
import { RedisLab } from "../../suites/system/harness/redis_lab.ts";
import { eventually } from "../lab_peer.ts";

const LEASE_MS = 3_600_000;
const IDS = ["a", "b", "c"];

Deno.test("bus: Redis and the simulator agree on 1,500 random commands", {
  ignore: lacks("redis"),
}, async () => {
  await using redis = await RedisLab.start();
  using open = new DisposableStack();
  const real: [string, BusEvent][] = [];
  const simulated: [string, BusEvent][] = [];
  const sim = new SimBus(LEASE_MS, (id, event) => simulated.push([id, event]));
  const buses = new Map(IDS.map((id) => {
    const onEvent = (event: BusEvent) => real.push([id, event]);
    const options = {
      url: redis.url,
      id,
      address: id,
      leaseMs: LEASE_MS,
      onEvent,
      onFailure: assert.fail,
    };
    return [id, open.adopt(new RedisBus(options), (bus) => bus.close())];
  }));
  for (const bus of buses.values()) await bus.open();
  const apply = async (id: string, command: BusCommand, now: number) => {
    sim.apply(id, command, now);
    buses.get(id)?.send(command);
    await buses.get(id)?.flushed();
  };

  await apply("a", { kind: "join", at: instant(0) }, 0);
  // The test advances time itself, here and when it expires a lease below.
  await redis.skipFirstWait();
  const random = new SeededRandom(1);
  const oneOf = <T>(...items: T[]): T => pick(items, random) ?? assert.fail();
  for (let turn = 0; turn < 1_500; turn++) {
    const from = oneOf(...IDS);
    const server = oneOf(...IDS);
    const room = roomIdSchema.parse(oneOf("aaaaaaaa", "bbbbbbbb"));
    const grant = { room, epoch: (sim.owners.get(room)?.epoch ?? 0) - oneOf(0, 0, 0, 1) };
    const body = { turn, text: '"]\n\\ü\ud800', list: [] };
    if (turn % 50 === 0 && sim.leases.has(server)) {
      sim.leases.set(server, 0);
      await redis.ask("ZADD", "sleap-rtc:bus:leases", "0", server);
    }
    const rare = oneOf<BusCommand>({ kind: "drain" }, { kind: "leave", server }, {
      kind: "mail",
      server,
      body,
    });
    const command = oneOf<BusCommand>(
      rare,
      { kind: sim.leases.has(from) ? "renew" : "join", at: instant(turn + 0.5) },
      { kind: "input", room, body },
      { kind: "output", ...grant, server, body },
      { kind: "freeze", ...grant },
      { kind: "hand_over", ...grant, server, body: turn % 2 === 0 ? body : null },
    );
    await apply(from, command, LEASE_MS);
  }

  await eventually("all events", () => real.length >= simulated.length || undefined);
  assert.deepEqual(Object.groupBy(real, ([id]) => id), Object.groupBy(simulated, ([id]) => id));
  assert.equal(new Set(real.map(([, { kind }]) => kind)).size, 9, "every kind of event came up");
});

Deno.test("bus: it outlives SCRIPT FLUSH, and names the ACL rule that it needs", {
  ignore: lacks("redis"),
}, async () => {
  await using redis = await RedisLab.start();
  using open = new DisposableStack();
  const failures: string[] = [];
  const busOf = async (...rules: string[]) => {
    await redis.ask("ACL", "SETUSER", "lab", "reset", "on", ">word", ...rules);
    const url = redis.url.replace("//", "//lab:word@");
    const failed = (reason: string) => failures.push(reason);
    const options = {
      url,
      id: "a",
      address: "a",
      leaseMs: LEASE_MS,
      onEvent() {},
      onFailure: failed,
    };
    const bus = open.adopt(new RedisBus(options), (bus) => bus.close());
    await bus.open();
    return bus;
  };
  const rules = ["~sleap-rtc:*", "&sleap-rtc:*", "+@all", "-@dangerous", "+info"];
  const bus = await busOf(...rules);
  bus.send({ kind: "join", at: instant(0) });
  await bus.flushed();
  await redis.skipFirstWait();
  await redis.ask("SCRIPT", "FLUSH");
  bus.send({ kind: "join", at: instant(1) });
  await bus.flushed();
  assert.deepEqual(failures, []);
  assert.deepEqual(await redis.ask("ZRANGE", "sleap-rtc:bus:leases", "0", "-1"), ["a"]);
  await assert.rejects(
    busOf(...rules.slice(0, -1)),
    ({ message }) => message.includes(rules.join(" ")),
  );
});
