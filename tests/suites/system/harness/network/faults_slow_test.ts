/** Checks with plain TCP that each fault of the switch does what it says. */

import { equal, ok } from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout as delay } from "node:timers/promises";
import { needsRoot } from "../../../../requirements.ts";
import { HANG_MS } from "../condition.ts";
import { Netlab } from "./netlab.ts";

/** Serves an echo. Each line `open HOST SECONDS` or `echo BYTES SECONDS` gets its outcome as an answer. */
const PEER = `
import socket, sys, threading
def echo(link):
    with link:
        while data := link.recv(65536): link.sendall(data)
def serve(server):
    while True: threading.Thread(target=echo, args=server.accept()[:1], daemon=True).start()
threading.excepthook = lambda _: None
threading.Thread(target=serve, args=[socket.create_server(("", 7))], daemon=True).start()
print("ready", flush=True)
for order, value, seconds in map(str.split, sys.stdin):
    try:
        if order == "open":
            link = socket.create_connection((value, 7), float(seconds))
        else:
            link.settimeout(float(seconds))
            link.sendall(bytes(int(value)))
            assert len(link.makefile("rb").read(int(value))) == int(value)
        print("answer", flush=True)
    except socket.timeout: print("silence", flush=True)
    except ConnectionResetError: print("reset", flush=True)
`;

async function startPeer(net: Netlab, place: string) {
  const [program = "", ...args] = [...net.within(place), "python3", "-c", PEER];
  const child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
  const closed = once(child, "close");
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  await lines.next();
  const end = async () => {
    child.kill("SIGKILL");
    await closed;
  };
  return {
    /** Silence is certain after a second, whereas an answer may be late on a busy machine. */
    async expect(order: string, outcome: "answer" | "silence" | "reset") {
      child.stdin.write(`${order} ${outcome === "silence" ? 1 : HANG_MS / 1_000}\n`);
      equal((await lines.next()).value, outcome, order);
    },
    end,
    [Symbol.asyncDispose]: end,
  };
}

Deno.test(needsRoot("netlab: no host is told of a fault", "ip", "python", "tun"), async () => {
  await using net = await Netlab.open(1);
  await using server = await startPeer(net, "server");
  await using worker = await startPeer(net, "w1");
  const open = `open ${net.serverHost}`;
  const faults = [
    () => net.sever("w1", "server"),
    () => net.firewall("w1", 600),
    () => net.move("w1"),
  ];
  for (const fault of faults) {
    await worker.expect(open, "answer");
    await worker.expect("echo 1", "answer");
    await fault();
    await worker.expect("echo 1", "silence");
  }
  await server.expect(`open ${net.addressOf("w1")}`, "silence");

  await net.firewall("w1", 2);
  await worker.expect(open, "answer");
  await delay(3_000);
  await worker.expect("echo 1", "silence");
  await net.firewall("w1", null);
  await server.expect(`open ${net.addressOf("w1")}`, "answer");

  await net.cutOnly([["server", "w1"]]);
  await worker.expect(open, "silence");
  await net.cutOnly([]);

  await net.limitRate("w1", 160);
  await worker.expect(open, "answer");
  const startedAt = performance.now();
  await worker.expect("echo 40000", "answer");
  ok(performance.now() - startedAt >= 2_000);

  await net.cutPower("server", server.end);
  await worker.expect("echo 1", "silence");
  await net.plugIn("server");
  await worker.expect("echo 1", "reset");
});
