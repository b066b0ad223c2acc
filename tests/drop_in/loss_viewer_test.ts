/** Tests the sockets and messages of SLEAP's loss window against raw ZMTP 3 bytes. */

import { deepEqual, ok } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { LossMessages, LossViewer } from "../../lib/drop_in/loss_viewer.ts";
import type { LiveEvent } from "../../lib/remote/run/live_event.ts";
import { newJobId } from "../../lib/os/random_ids.ts";

function hello(type: string, more = ""): Buffer {
  const greeting = "\xff\0\0\0\0\0\0\0\x01\x7f\x03\x01NULL".padEnd(64, "\0");
  return Buffer.from(
    `${greeting}\x04\x19\x05READY\x0bSocket-Type\0\0\0\x03${type}${more}`,
    "latin1",
  );
}

Deno.test("the window receives training events, and its Stop command is parsed byte by byte", async () => {
  using control = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  using progress = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const stopped = Promise.withResolvers<void>();
  const ports = { controller_port: control.addr.port, publish_port: progress.addr.port };
  using viewer = new LossViewer(ports, stopped.resolve, SILENT_LOG);
  viewer.watch({ type: "trained", durationMs: 1 });

  using button = await control.accept();
  for (const byte of hello("PUB", '\0\x13{"command": "stop"}')) {
    await button.write(Uint8Array.of(byte));
  }
  await stopped.promise;

  const plot = await progress.accept();
  await plot.write(hello("SUB"));
  let heard = "";
  for await (const bytes of plot.readable) {
    heard += Buffer.from(bytes).toString("latin1");
    if (heard.endsWith("}")) break;
  }
  ok(heard.endsWith('PUB\x02\0\0\0\0\0\0\0\x2b{"what":"","logs":null,"event":"train_end"}'), heard);
});

Deno.test("every epoch has a batch to rescale the axes, and none begins after the last", () => {
  const started: LiveEvent = { type: "started", jobId: newJobId(), epochsMax: 2 };
  const ended = (epoch: number, train_loss: number, val_loss: number | null): LiveEvent => ({
    type: "epoch",
    epoch: { epoch, train_loss, val_loss },
  });
  const events: LiveEvent[] = [
    started,
    { type: "output", stream: "stdout", text: '{"py/reduce": []}' },
    { type: "batch", epoch: 0, batch: 9, loss: 0.75 },
    ended(0, 0.5, 0.25),
    started,
    ended(1, 0.125, null),
    { type: "trained", durationMs: 1 },
  ];
  const messages = new LossMessages();
  deepEqual(events.flatMap((event) => messages.of(event)), [
    { event: "train_begin", wandb_url: null },
    { event: "epoch_begin", epoch: 0 },
    { event: "batch_end", batch: 9, logs: { train_loss: 0.75 } },
    {
      event: "epoch_end",
      epoch: 0,
      logs: { train_loss: 0.5, val_loss: 0.25, "train/loss": 0.5, "val/loss": 0.25 },
    },
    { event: "epoch_begin", epoch: 1 },
    { event: "batch_end", batch: 0, logs: { train_loss: 0.125 } },
    {
      event: "epoch_end",
      epoch: 1,
      logs: { train_loss: 0.125, "train/loss": 0.125, "val/loss": null },
    },
    { event: "train_end" },
  ]);
});
