/**
 * Tests the delivery of batch losses and previews from a trainer's live folder to a following
 * client.
 */

import { deepEqual, match } from "node:assert/strict";
import { join } from "node:path";
import { Room } from "../../lib/api/room.ts";
import { SeededRandom } from "../../lib/base/random.ts";
import type { LiveEvent } from "../../lib/remote/run/live_event.ts";
import { MountTable } from "../../lib/files/mounts/mount_table.ts";
import { temporaryIdentity } from "../../lib/settings/credentials.ts";
import { encodePicture } from "../../lib/sleap/labels/sample/picture.ts";
import { attachOptionsOf } from "../remote/run/job_lab.ts";
import { test, WAITS, WRITES } from "../remote/run/submission_scene.ts";

const state = (previews: number[], ...batches: [epoch: number, batch: number][]) => {
  const losses = batches.map(([epoch, batch]) => ({ epoch, batch, loss: 0.5 }));
  return `echo '${
    JSON.stringify({ name: "run", batches: losses, previews })
  }' >part; mv part 1.json`;
};

/** It is already in the third epoch when the first two are reported. */
const TRAINER = `cd "$SLEAP_RTC_LIVE"
echo epoch,train/loss,val/loss >1.csv
${state([], [0, 0])}
cd ..; ${WAITS}; ${WRITES}; cd live
for name in train.0000 validation.0000 train.0001; do cp "\${0%/*}/noise.png" 1.$name.png; done
echo '<script>' >1.validation.0001.png
${state([0, 1], [0, 0], [0, 9], [1, 9], [2, 3])}
printf '0,0.4,0.3\\n1,0.2,0.1\\n' >>1.csv`;

test("batches and checked previews precede their epoch", TRAINER, async (scene) => {
  const { signaling, worker, request } = scene;
  const random = new SeededRandom(1);
  // Noise does not compress, so the image takes two answers.
  const grey = Float32Array.from({ length: 350 * 350 }, () => random.next());
  const png = encodePicture({ width: 350, height: 350, grey });
  await Deno.writeFile(join(worker.folder, "noise.png"), png);
  const events: LiveEvent[] = [];
  {
    await using room = new Room(attachOptionsOf(signaling, request, temporaryIdentity()));
    await using live = room.liveTraining(async (event) => {
      if (events.every(({ type }) => type !== "batch") && event.type === "batch") {
        await worker.letGo();
      }
      events.push(event);
    });
    await room.run({
      ...request,
      others: [],
      mounts: MountTable.none,
      outputFolder: join(request.folder, "results"),
      reattachMs: 0,
      isFresh: false,
      mayWait: false,
    }, live);
  }
  const told = events.flatMap((event) => {
    if (event.type === "batch") return `batch ${event.epoch}.${event.batch}`;
    if (event.type === "epoch") return `epoch ${event.epoch.epoch}: ${event.epoch.train_loss}`;
    if (event.type === "note") match(event.text, /validation\.0001\.png is not a PNG/);
    if (event.type !== "preview") return event.type === "note" ? "note" : [];
    deepEqual(event.png, new Uint8Array(png));
    return event.name;
  });
  deepEqual(told.slice(0, 9), [
    ...["batch 0.0", "batch 0.9", "train.0000.png", "validation.0000.png", "epoch 0: 0.4"],
    ...["batch 1.9", "train.0001.png", "note", "epoch 1: 0.2"],
  ]);
});
