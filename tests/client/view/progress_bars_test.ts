/** Tests how the progress bars in a log are collapsed. */

import { deepEqual, equal } from "node:assert/strict";
import { ProgressBars } from "../../../lib/client/view/progress_bars.ts";

function collapsed(lines: readonly string[]): string[] {
  const bars = new ProgressBars();
  return [...lines.flatMap((line) => bars.push(line)), ...bars.open];
}

/** Lines that start with + remain. */
const LOGS: Readonly<Record<string, readonly string[]>> = {
  "Lightning's bars, which alternate": [
    "-Epoch 1:   0%|          | 0/1 [00:00<?, ?it/s]",
    "-Validation: |          | 0/? [00:00<?, ?it/s]",
    "+Validation: |          | 0/? [00:00<?, ?it/s]",
    "-Validation DataLoader 0:   0%|          | 0/1 [00:00<?, ?it/s]",
    "+Validation DataLoader 0: 100%|██████████| 1/1 [00:00<00:00,  4.00it/s]",
    "-     ",
    "+Epoch 1: 100%|██████████| 1/1 [00:01<00:00,  0.70it/s, loss=0.0798]",
    "+`Trainer.fit` stopped: `max_epochs=2` reached.",
    "+Epoch 1: 100%|██████████| 1/1 [00:02<00:00,  0.49it/s, loss=0.0798]",
  ],
  "the predictions of two videos": [
    '-a.mp4: {"n_processed": 4, "n_total": 9}',
    "-b.mp4: Predicting... ━━╸ 45% 450/1000 ETA: 0:00:12",
    '+a.mp4: {"n_processed": 9, "n_total": 9}',
    "+b.mp4: Predicting... ━━━━ 100% 1000/1000 ETA: 0:00:00",
  ],
  "text, even if it repeats": ["+Used 50% of 2/4 GPUs", "+Used 50% of 2/4 GPUs", "+"],
};

for (const [what, lines] of Object.entries(LOGS)) {
  Deno.test(`a log with ${what}`, () => {
    deepEqual(
      collapsed(lines.map((line) => line.slice(1))),
      lines.filter((line) => line.startsWith("+")).map((line) => line.slice(1)),
    );
  });
}

Deno.test("a long training keeps one line for each epoch, and holds back only a few", () => {
  const bars = new ProgressBars();
  const epochs = Array.from({ length: 100 }, (_, epoch) => `Epoch ${epoch}:`);
  const closed = epochs.flatMap((name) => [`${name}   0%|  |`, `${name} 100%|██|`])
    .flatMap((line) => bars.push(line));
  equal(bars.open.length, 16);
  deepEqual([...closed, ...bars.open], epochs.map((name) => `${name} 100%|██|`));
});
