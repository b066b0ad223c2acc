/** Checks that the simulated networks leave no namespace behind. */

import { equal } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { Program } from "../../../../../lib/demo/lab/program.ts";
import { needsRoot } from "../../../../requirements.ts";
import { CONFIG_OPTION } from "../../../../support/deno_config.ts";
import { HANG_MS, waitFor } from "../condition.ts";
import { Netlab } from "./netlab.ts";

const OPEN_BOTH = `
  import { Netlab } from "${import.meta.resolve("./netlab.ts")}";
  import { Topology } from "${import.meta.resolve("./topology.ts")}";
  await Netlab.open(3);
  await Topology.open("lan");
  console.log(JSON.stringify({ event: "ready" }));
  setInterval(() => {}, 1_000);
`;

function countNamespaces(pid: number, kind = "(slp|way)"): number {
  const own = new RegExp(`^${kind}${pid.toString(36)}-.+$`);
  return readdirSync("/run/netns").filter((name) => own.test(name)).length;
}

Deno.test(needsRoot("netlab: disposal deletes the namespaces", "ip", "python", "tun"), async () => {
  {
    await using _net = await Netlab.open(3);
    equal(countNamespaces(Deno.pid), 4);
  }
  equal(countNamespaces(Deno.pid), 0);
});

Deno.test(
  needsRoot("netlab: an interrupted test leaves no namespace", "ip", "nft", "python", "tun"),
  async () => {
    const args = ["eval", CONFIG_OPTION, OPEN_BOTH];
    const test = new Program({ bin: Deno.execPath(), args, env: {}, cwd: Deno.cwd() });
    try {
      await test.line(({ event }) => event === "ready", "its ready line", HANG_MS);
      equal(countNamespaces(test.pid, "slp"), 4);
      equal(countNamespaces(test.pid, "way"), 4);
      test.signal("SIGINT");
      await waitFor("no namespace", () => countNamespaces(test.pid) === 0);
    } finally {
      await test.end();
    }
  },
);
