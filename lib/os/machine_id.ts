/** Identifies this computer by what stays the same when its host name changes. */

import { createHash } from "node:crypto";
import { join } from "node:path";
import { isVisibleSync } from "./disk/existence.ts";
import { namesIn } from "./folder_content.ts";

/**
 * Returns a hash that no other computer has, or `undefined` if this one cannot be told from others, as
 * in a container.
 */
export async function machineId(os = Deno.build.os, root = "/"): Promise<string | undefined> {
  const marks = os === "linux" ? await linuxMarks(root) : os === "darwin" ? await macMarks() : [];
  // The system's own ID is confidential, so it is not stored.
  return marks.length === 0
    ? undefined
    : createHash("sha256").update(["sleap-rtc", ...marks].join("\n")).digest("hex");
}

/** Nodes that boot one image share its machine ID, so the network cards must agree too. */
async function linuxMarks(root: string): Promise<string[]> {
  const read = (path: string) => Deno.readTextFile(path).then((text) => text.trim(), () => "");
  const id = await read(join(root, "etc/machine-id"));
  const cards = join(root, "sys/class/net");
  const addresses: string[] = [];
  for (const name of id === "" ? [] : await namesIn(cards)) {
    // Bridges, tunnels and a container's interfaces have no device.
    const isCard = isVisibleSync(join(cards, name, "device"));
    const address = isCard ? await read(join(cards, name, "address")) : "";
    if (address !== "") addresses.push(address);
  }
  return addresses.length === 0 ? [] : [id, ...addresses.toSorted()];
}

async function macMarks(): Promise<string[]> {
  const args = ["-rd1", "-c", "IOPlatformExpertDevice"];
  const { stdout } = await new Deno.Command("/usr/sbin/ioreg", { args }).output();
  return /"IOPlatformUUID" = "(.+)"/.exec(new TextDecoder().decode(stdout))?.slice(1) ?? [];
}
