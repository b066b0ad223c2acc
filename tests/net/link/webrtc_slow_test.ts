/**
 * Runs the link contract and peer links over real WebRTC, on both backends and between them.
 *
 * This is the only test file that may load the native addon. Deno runs each file in its own
 * isolate, the addon keeps handles of the first isolate in process globals, and Deno panics when a
 * second isolate touches them. Other tests use werift or subprocesses.
 */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { promises as dns } from "node:dns";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import type { Link, LinkBackend, LinkOptions } from "../../../lib/net/link/lifecycle/link.ts";
import { guardAgainstStrayFailures } from "../../../lib/net/link/webrtc/guard.ts";
import { hostAddresses } from "../../../lib/net/link/webrtc/host_address.ts";
import { loadNative } from "../../../lib/net/link/webrtc/native.ts";
import { loadWerift } from "../../../lib/net/link/webrtc/werift.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import type { LinkSignal } from "../../../lib/protocol/signal/link_signal.ts";
import { StunPort } from "../../../signaling/stun/stun_port.ts";
import { linkContract } from "../../support/contract/link_contract.ts";
import { lacks } from "../../requirements.ts";
import { until } from "../../support/condition.ts";
import { DatagramRelay } from "./datagram_relay.ts";
import { overheard } from "./eavesdropper.ts";
import { linkOf, selfOf } from "./hello_self.ts";
import { NETWORK_TROUBLE } from "./network_trouble.ts";
import { talk } from "./talk.ts";

const LOADERS = { native: () => loadNative(SILENT_LOG), werift: loadWerift };

/**
 * werift sleeps 0.5 to 1 s after each DTLS handshake flight and 20 ms between ICE checks, and it
 * resolves addresses before it sends. None of these can be cancelled, so they outlive a closed
 * link. Deno counts timers as resources and lookups as ops, so both sanitizers are off.
 */
const WITH_WERIFT = { sanitizeOps: false, sanitizeResources: false };

// The program installs the same guard. werift turns a repeated SHUTDOWN into an unhandled
// rejection, which would end this isolate. The process would then crash, because the remaining
// native links call back into freed memory.
guardAgainstStrayFailures(SILENT_LOG);

const ada = selfOf("ada", "a");
const bob = selfOf("bob", "b");

/** How many links close concurrently, and how many times that is repeated. */
const ENDS = { atOnce: 10, rounds: 20 };

/** More than one packet, so that the link closes while they are still in flight. */
const LAST_WORDS = ["a", "b", "c", "d"].map((letter) => letter.repeat(1_500));

// This runs first, before werift leaks any timers.
Deno.test("native: two hundred links that close each deliver their reason", async () => {
  const backend = await LOADERS.native();
  const goodbyes: (string | undefined)[] = [];
  for (let round = 0; round < ENDS.rounds; round++) {
    const talks = Array.from({ length: ENDS.atOnce }, () => talk(backend, backend, LAST_WORDS));
    for (const seen of await Promise.all(talks)) goodbyes.push(seen.at(-1));
  }
  await backend.dispose();
  deepEqual([...new Set(goodbyes)], ['1 closed: The peer closed the connection: "All said"']);
});

Deno.test("native: without links its timer thread ends, and the next link starts it again", {
  ignore: Deno.build.os !== "linux",
}, async () => {
  const hasTimer = () =>
    spawnSync("sh", ["-c", `cat /proc/${Deno.pid}/task/*/comm`]).stdout.includes("SCTP timer");
  const backend = await LOADERS.native();
  for (let round = 0; round < 2; round++) {
    const [first] = await talk(backend, backend);
    deepEqual([first, hasTimer()], ["1 got ping", true]);
    await until("the end of the timer thread", () => !hasTimer());
  }
  await backend.dispose();
});

Deno.test("native: a man in the middle that forwards both sides' messages is detected", async () => {
  const backend = await LOADERS.native();
  for (const reason of await overheard(backend, ada, bob)) {
    match(reason, /The connection to \S+ was intercepted/);
  }
  await backend.dispose();
});

Deno.test("native: an offerer sends no candidate before it has the answer", async () => {
  const backend = await LOADERS.native();
  const answered = Promise.withResolvers<void>();
  const over = [Promise.withResolvers<void>(), Promise.withResolvers<void>()] as const;
  const told: string[] = [];
  const answers: LinkSignal[] = [];
  const make = (role: LinkOptions["role"], signal: (signal: LinkSignal) => void): Link =>
    backend.create({
      id: linkOf("addresses.1"),
      role,
      iceServers: [],
      handlers: {
        signal,
        opened: () => {},
        received: () => {},
        closed: () => over[role === "offerer" ? 0 : 1].resolve(),
      },
    });
  const answerer = make("answerer", (signal) => {
    answers.push(signal);
    // The offerer started earlier, so it has gathered its candidates by now too.
    if (signal.kind === "candidate") answered.resolve();
  });
  const named = Promise.withResolvers<void>();
  const offerer = make("offerer", (signal) => {
    told.push(signal.kind);
    if (signal.kind === "offer") answerer.accept(signal);
    else named.resolve();
  });
  await answered.promise;
  deepEqual(told, ["offer"]);
  for (const signal of answers) offerer.accept(signal);
  await named.promise;
  for (const end of [offerer, answerer]) end.close("Over");
  await Promise.all(over.map((end) => end.promise));
  await backend.dispose();
});

for (const offering of ["native", "werift"] as const) {
  for (const answering of ["native", "werift"] as const) {
    const sanitizers = offering === "native" && answering === "native" ? {} : WITH_WERIFT;

    linkContract(`${offering} to ${answering}`, async () => {
      const offerer = await LOADERS[offering]();
      return { offerer, answerer: offering === answering ? offerer : await LOADERS[answering]() };
    }, sanitizers);

    Deno.test(`a goodbye between ${offering} and ${answering} has its reason`, {
      ...sanitizers,
    }, async () => {
      const backends = [await LOADERS[offering](), await LOADERS[answering]()] as const;
      deepEqual(await talk(...backends), [
        "1 got ping",
        "0 got pong",
        "0 closed: All said",
        '1 closed: The peer closed the connection: "All said"',
      ]);
      for (const backend of backends) await backend.dispose();
    });
  }
}

for (const [name, scenario] of Object.entries(NETWORK_TROUBLE)) {
  Deno.test(`on and between both backends, ${name}`, WITH_WERIFT, async () => {
    const backends = [await LOADERS.native(), await LOADERS.werift()];
    const pairs = backends.flatMap((one) => backends.map((other) => [one, other] as const));
    // The scenarios mostly wait, so the pairs run at once.
    const failures = await Promise.all(
      pairs.map((pair) =>
        scenario(pair).then(() => [], (error) => [`${pair[0].name} to ${pair[1].name}: ${error}`])
      ),
    );
    for (const backend of backends) await backend.dispose();
    deepEqual(failures.flat(), []);
  });
}

/**
 * Sends a frame each way through `relay`, and returns the offerer's close reason. A werift answerer
 * may not have seen the close yet.
 */
async function sendFrames(
  offering: LinkBackend,
  answering: LinkBackend,
  relay: DatagramRelay,
  isNear: boolean,
  carry: (signal: () => void) => void = queueMicrotask,
): Promise<string> {
  const over = Promise.withResolvers<string>();
  const links: Link[] = [];
  for (const [mine, backend] of [offering, answering].entries()) {
    const end = mine === 0 ? 0 : 1;
    links.push(backend.create({
      id: linkOf("packets.1"),
      role: end === 0 ? "offerer" : "answerer",
      isNear: end === 0 && isNear,
      iceServers: [],
      handlers: {
        signal: (signal) => {
          const heard = relay.signalOf(end, signal);
          if (heard !== undefined) carry(() => links[1 - end]?.accept(heard));
        },
        opened: () => {
          if (end === 0) links[0]?.send(new Uint8Array(FRAME_BYTES));
        },
        received: (frame) => {
          if (end === 1) links[1]?.send(frame);
          else links[0]?.close("All came back");
        },
        closed: (reason) => {
          if (end === 0) over.resolve(reason);
        },
      },
    }));
  }
  try {
    return await over.promise;
  } finally {
    for (const link of links) link.close("Over");
  }
}

/** Signals that pass through a server are slower than packets. */
const SIGNAL_MS = 5;
const afterPackets = (tell: () => void): void => void setTimeout(tell, SIGNAL_MS);

/**
 * How many links open concurrently, and how many of them may restart their handshake. With the bug,
 * nearly all did. A few may if the machine stalls for a second.
 */
const HANDSHAKES = { atOnce: 20, repeatedMax: 5 };

/** An upper bound for packets sent over a network. Same-machine packets are larger. */
const FAR_BYTES_MAX = 1_400;
const FRAME_BYTES = 16_000;
const OUR_ADDRESS = hostAddresses().find((address) => address.includes(".")) ?? "127.0.0.1";

/** `large` says whether the offerer and the answerer send packets above that bound. */
const PACKETS = [
  { offering: "native", answering: "native", isNear: true, large: [true, true] },
  { offering: "native", answering: "native", isNear: false, large: [false, false] },
  { offering: "native", answering: "werift", isNear: true, large: [true, false] },
  { offering: "werift", answering: "native", isNear: true, large: [false, false] },
] as const;

// On a machine without a network, all packets are large.
for (const { offering, answering, isNear, large } of PACKETS) {
  const pair = `${isNear ? "near" : "far"} ${offering} to ${answering}`;
  Deno.test(`packets: ${pair}`, { ...WITH_WERIFT, ignore: lacks("network") }, async () => {
    await using relay = await DatagramRelay.begin(OUR_ADDRESS);
    const backends = [await LOADERS[offering](), await LOADERS[answering]()] as const;
    equal(await sendFrames(...backends, relay, isNear), "All came back");
    deepEqual(relay.largest.map((bytes) => bytes > FAR_BYTES_MAX), large);
    for (const backend of backends) await backend.dispose();
  });
}

Deno.test(
  "native: the first flight of a handshake finds the other end ready",
  WITH_WERIFT,
  async () => {
    const backend = await LOADERS.native();
    const hellos = await Promise.all(Array.from({ length: HANDSHAKES.atOnce }, async () => {
      await using relay = await DatagramRelay.begin(OUR_ADDRESS);
      equal(await sendFrames(backend, backend, relay, false, afterPackets), "All came back");
      return relay.hellos[0] + relay.hellos[1];
    }));
    await backend.dispose();
    const repeated = hellos.filter((count) => count > 1).length;
    ok(repeated <= HANDSHAKES.repeatedMax, `${repeated} handshakes were begun again`);
  },
);

for (const [end, walled] of [["offerer", 0], ["answerer", 1]] as const) {
  Deno.test(
    `native: an ${end} behind a stateful firewall is reached`,
    WITH_WERIFT,
    async () => {
      const backend = await LOADERS.native();
      {
        await using relay = await DatagramRelay.begin(OUR_ADDRESS, walled);
        equal(await sendFrames(backend, backend, relay, false, afterPackets), "All came back");
      }
      await backend.dispose();
    },
  );
}

Deno.test("packets: a link marked as near closes if its peer turns out to be remote", {
  ...WITH_WERIFT,
  // Only Linux routes 127.0.0.2 although no interface has that address.
  ignore: Deno.build.os !== "linux",
}, async () => {
  const backend = await LOADERS.native();
  const attempt = async (isNear: boolean) => {
    await using relay = await DatagramRelay.begin("127.0.0.2");
    return await sendFrames(backend, backend, relay, isNear);
  };
  const misled = await attempt(true);
  const next = await attempt(false);
  await backend.dispose();
  // Either end may detect the mismatch first.
  match(misled, /peer is at 127\.0\.0\.2|peer closed/);
  equal(next, "All came back");
});

Deno.test("werift: only a configured STUN host is looked up", WITH_WERIFT, async () => {
  const lookup = dns.lookup;
  const names = new Set<string>();
  dns.lookup = (name: string): Promise<never> => {
    names.add(name);
    return Promise.reject(new Error("This test resolves no names"));
  };
  try {
    const backend = await LOADERS.werift();
    equal((await talk(backend, backend))[0], "1 got ping");
    deepEqual([...names], []);
    await talk(backend, backend, [], [{ url: "stun:stun.lab.invalid" }]);
    await backend.dispose();
    deepEqual([...names], ["stun.lab.invalid"]);
  } finally {
    dns.lookup = lookup;
  }
});

for (const name of ["native", "werift"] as const) {
  Deno.test(`${name}: IPv6 and invalid ICE servers do not stop a link`, {
    ...WITH_WERIFT,
    ignore: lacks("ipv6"),
  }, async () => {
    const ports = { clock: systemClock, log: SILENT_LOG };
    const stun = await StunPort.open({ hostname: "::1", port: 0 }, ports);
    ok(stun !== undefined);
    const urls = [`stun:[::1]:${stun.port}`, "stun:127.0.0.1:port", "stuns:127.0.0.1"];
    const backend = await LOADERS[name]();
    try {
      equal((await talk(backend, backend, [], urls.map((url) => ({ url }))))[0], "1 got ping");
    } finally {
      await backend.dispose();
      await stun.close();
    }
  });
}
