/** Sends a file from the laptop to the lab with croc, through a relay on the test network's server. */

import { equal } from "node:assert/strict";
import { basename, join } from "node:path";
import { MINUTE_MS } from "../../../lib/base/time.ts";
import { Program } from "../../../lib/demo/lab/program.ts";
import { type Place, SERVER_PLACE, type Site } from "../../../lib/demo/lab/site.ts";
import { LAPTOP_PLACE } from "../../../tests/suites/system/harness/network/topology.ts";
import { childrenProcessorMs, processorMs } from "./processor_time.ts";

const LIMIT_MS = 30 * MINUTE_MS;
const POLL_MS = 5;
/**
 * croc resolves these at every start. A hosts file avoids two DNS timeouts and points them at our
 * relay.
 */
const PUBLIC_RELAYS = "croc.schollz.com croc6.schollz.com";
const WITH_HOSTS = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"'];

/** The cost of one upload. */
export interface UploadCost {
  readonly ms: number;
  /** CPU time of the sender and the receiver. */
  readonly cpuMs: number;
  readonly serverCpuMs: number;
}

/**
 * Measures from the sender's command to the receiver's exit, without compression. The receiver starts
 * as soon as the sender shows its code. No other child process may end meanwhile.
 *
 * @param folder An empty folder.
 */
export async function sendByCroc(
  file: string,
  { bin, site, folder }: { bin: string; site: Site; folder: string },
): Promise<UploadCost> {
  const hosts = join(folder, "hosts");
  await Deno.writeTextFile(hosts, `127.0.0.1 localhost\n${site.serverHost} ${PUBLIC_RELAYS}\n`);
  const env = {
    HOME: folder,
    CROC_SECRET: "1234-benchmark",
    CROC_RELAY: `${site.serverHost}:9009`,
  };
  await using programs = new AsyncDisposableStack();
  const start = (place: Place, ...args: string[]) => {
    const within = [...site.within(place), ...WITH_HOSTS, hosts];
    const program = new Program({ bin, within, args, env, cwd: folder });
    return programs.adopt(program, async () => void await program.end());
  };
  const relay = start(SERVER_PLACE, "relay");
  await printed(relay, ":9013");
  const before = { cpuMs: childrenProcessorMs(), serverCpuMs: processorMs(relay.pid) };
  const startedAt = performance.now();
  const options = ["--ignore-stdin", "--disable-clipboard", "--no-compress"];
  const sender = start(LAPTOP_PLACE, ...options, "send", file);
  await printed(sender, "Code is");
  const receiver = start("lab", "--ignore-stdin", "--yes");
  equal((await receiver.exited(LIMIT_MS)).code, 0, receiver.text.stderr.slice(-1_000));
  const ms = performance.now() - startedAt;
  await sender.exited(LIMIT_MS);
  equal((await Deno.stat(join(folder, basename(file)))).size, (await Deno.stat(file)).size);
  return {
    ms,
    cpuMs: childrenProcessorMs() - before.cpuMs,
    serverCpuMs: processorMs(relay.pid) - before.serverCpuMs,
  };
}

async function printed(program: Program, words: string): Promise<void> {
  const deadline = performance.now() + MINUTE_MS;
  const output = () => program.text.stdout + program.text.stderr;
  while (!output().includes(words)) {
    if (performance.now() > deadline) throw new Error(`croc did not print "${words}": ${output()}`);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}
