/** Tests by what a Linux computer is recognized. */

import { equal, notEqual, ok } from "node:assert/strict";
import { join } from "node:path";
import { machineId } from "../../lib/os/machine_id.ts";
import { withFolder } from "../support/condition.ts";

Deno.test("a computer is known by its machine ID together with its network cards", () =>
  withFolder(async (folder) => {
    const idOf = async (id: string, interfaces: Record<string, string>) => {
      const root = await Deno.makeTempDir({ dir: folder });
      await Deno.mkdir(join(root, "etc"));
      await Deno.writeTextFile(join(root, "etc", "machine-id"), id);
      for (const [name, address] of Object.entries(interfaces)) {
        const card = join(root, "sys", "class", "net", name);
        await Deno.mkdir(name.startsWith("en") ? join(card, "device") : card, { recursive: true });
        await Deno.writeTextFile(join(card, "address"), address);
      }
      return await machineId("linux", root);
    };
    const node = await idOf("image\n", { eno1: "02:01" });
    ok(node);
    equal(await idOf("image\n", { enp3s0: "02:01", docker0: "02:42" }), node);
    notEqual(await idOf("image\n", { eno1: "02:02" }), node);
    notEqual(await idOf("other\n", { eno1: "02:01" }), node);
    equal(await idOf("image\n", { veth0: "02:42" }), undefined);
    equal(await idOf("", { eno1: "02:01" }), undefined);
  }));
