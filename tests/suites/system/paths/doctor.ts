/** Checks the findings of `doctor` on a laptop in each network topology. */

import assert from "node:assert/strict";
import { join } from "node:path";
import type { Lab } from "../../../../lib/demo/lab/lab.ts";
import { HANG_MS } from "../harness/condition.ts";
import { LAPTOP_PLACE, type TopologyName } from "../harness/network/topology.ts";

/** The port of a second STUN server. Classifying a NAT takes two. */
const STUN_PORT = 8_099;

interface Expected {
  readonly udp: "ok" | "warning";
  /** The NAT's port mapping behaviour. */
  readonly nat?: string;
  readonly direct: "ok" | "warning";
  readonly webrtc: "ok" | "warning";
}

const EXPECTED: Readonly<Record<TopologyName, Expected>> = {
  lan: { udp: "ok", nat: "none", direct: "ok", webrtc: "ok" },
  gigabit: { udp: "ok", nat: "none", direct: "ok", webrtc: "ok" },
  wan: { udp: "ok", nat: "none", direct: "ok", webrtc: "ok" },
  "lab-open": { udp: "ok", nat: "one_port", direct: "ok", webrtc: "ok" },
  "two-nats": { udp: "ok", nat: "one_port", direct: "warning", webrtc: "ok" },
  "hard-nats": { udp: "warning", nat: "port_each", direct: "warning", webrtc: "warning" },
  "tcp-only": { udp: "warning", direct: "warning", webrtc: "warning" },
};

/**
 * Runs `doctor` on the laptop, asserts its findings, and returns the transfer rate of each path.
 */
export async function diagnoseFromLaptop(
  name: TopologyName,
  lab: Lab,
  serverHost: string,
): Promise<Readonly<Record<string, number>>> {
  const at = ["--host", serverHost, "--port", String(STUN_PORT)];
  const other = lab.start(["signal", "--json", ...at, "--data", join(lab.folder, "other")]);
  await other.line(({ event }) => event === "ready", "another STUN server", HANG_MS);
  const config = join(lab.folder, "laptop.toml");
  await Deno.writeTextFile(config, `[[ice_servers]]\nurl = "stun:${serverHost}:${STUN_PORT}"\n`);
  const home = { SLEAP_RTC_HOME: join(lab.folder, "laptop"), SLEAP_RTC_CONFIG: config };
  const doctor = lab.start(["doctor", "--json"], home, LAPTOP_PLACE);
  const { code } = await doctor.exited(HANG_MS);
  assert.equal(code, 0, `${doctor.text.stdout}\n${doctor.text.stderr}`);
  await other.end();
  const found = new Map(doctor.lines.map((line) => [line["part"], line]));
  const resultOf = (part: string) => found.get(part)?.["result"];
  const { nat, ...results } = EXPECTED[name];
  const seen = { udp: resultOf("udp"), direct: resultOf("direct"), webrtc: resultOf("webrtc") };
  assert.deepEqual(seen, results, doctor.text.stdout);
  assert.equal(found.get("udp")?.["nat"], nat, doctor.text.stdout);
  assert.equal(resultOf("relay"), "ok", doctor.text.stdout);
  const paths = ["relay", "direct", "webrtc"].filter((part) => resultOf(part) === "ok");
  return Object.fromEntries(
    paths.map((part) => [`${part}_mb_per_s`, Number(found.get(part)?.["mb_per_s"])]),
  );
}
