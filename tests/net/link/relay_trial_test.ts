/** Tests the choice between WebRTC and the relay on simulated transfers. */

import { deepEqual, equal } from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import type { BackendName } from "../../../lib/net/link/lifecycle/link.ts";
import { RelayTrial } from "../../../lib/net/link/relay_trial.ts";

const STEP_MS = 100;

/** Rates are in MB/s. */
interface Network {
  readonly direct: number;
  /** The relay's rate at `now` ms after the start. If omitted, the link never moves. */
  readonly relay?: (now: number) => number;
  readonly limit?: number;
  readonly mb?: number;
  readonly backend?: BackendName;
}

/** Runs one transfer, and returns each action with its time. */
function transfer(network: Network, trial = new RelayTrial()): string[] {
  const { direct, relay, limit = 1_000, mb = 500, backend: first = "native" } = network;
  const actions: string[] = [];
  let backend = first;
  for (let now = 0, remainingBytes = mb * 1e6;; now += STEP_MS) {
    const action = trial.progress({
      now: instant(now),
      remainingBytes,
      backend,
      relayBytesPerSecond: limit * 1e6,
    });
    if (action !== undefined) {
      actions.push(`${action} ${now}`);
      backend = action === "try_relay" && relay !== undefined ? "websocket" : first;
    }
    if (remainingBytes === 0) return actions;
    const rate = backend === first ? direct : relay?.(now) ?? 0;
    remainingBytes = Math.max(0, remainingBytes - rate * 1e3 * STEP_MS);
  }
}

const TRIED = "try_relay 600";
const cases: [string, Network, string[]][] = [
  ["keeps a faster relay", { direct: 30, relay: () => 80 }, [TRIED]],
  ["does so on werift", { direct: 30, relay: () => 80, backend: "werift" }, [TRIED]],
  ["measures a slow path for a second", { direct: 5, relay: () => 80 }, ["try_relay 1000"]],
  ["leaves a slower relay permanently", { direct: 30, relay: () => 2 }, [
    TRIED,
    "leave_relay 3100",
  ]],
  ["leaves one that gains little", { direct: 30, relay: () => 36 }, [TRIED, "leave_relay 3100"]],
  ["leaves one that other rooms start to share", {
    direct: 30,
    relay: (now) => now < 4_200 ? 80 : 10,
  }, [TRIED, "leave_relay 6600"]],
  ["ignores a short dip", { direct: 30, relay: (now) => now > 2_000 && now < 3_000 ? 0 : 80 }, [
    TRIED,
  ]],
  ["asks once if no relay path comes", { direct: 30 }, [TRIED]],
  ["does not try a relay whose limit is too low", { direct: 30, limit: 35 }, []],
  ["does not try a relay that announces no limit", { direct: 30, limit: 0 }, []],
  ["does not try near the end", { direct: 30, mb: 100 }, []],
  ["does not try on a slow network", { direct: 0.5, mb: 20 }, []],
  ["does not leave TCP", { direct: 30, backend: "tls" }, []],
  ["does not leave a relay that is the only path", { direct: 2, backend: "websocket" }, []],
];
for (const [name, network, actions] of cases) {
  Deno.test(`relay trial: ${name}`, () => deepEqual(transfer(network), actions));
}

Deno.test("relay trial: an idle link leaves the relay, and tries again only if it had won", () => {
  const fast = { direct: 30, relay: () => 80 };
  const outcomes: [Network, string | undefined, string[]][] = [
    [fast, "leave_relay", [TRIED]],
    [{ direct: 30, relay: () => 2 }, undefined, []],
    [{ direct: 30 }, "leave_relay", []],
  ];
  for (const [network, whenIdle, next] of outcomes) {
    const trial = new RelayTrial();
    transfer(network, trial);
    equal(trial.idle(), whenIdle);
    deepEqual(transfer(fast, trial), next);
  }
});

Deno.test("relay trial: a link that started on the relay returns to it only if it was faster", () => {
  for (const [rate, actions] of [[2, []], [80, [TRIED]]] as const) {
    const trial = new RelayTrial();
    transfer({ direct: rate, backend: "websocket", mb: 2 * rate }, trial);
    deepEqual(transfer({ direct: 30, relay: () => rate }, trial), actions);
  }
});
