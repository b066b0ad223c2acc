/** Tests that a download reuses the chunks of earlier results. */

import { deepEqual, ok } from "node:assert/strict";
import { join } from "node:path";
import { describeFolder } from "../../../lib/files/transfer/file_digest.ts";
import { FileReceiver } from "../../../lib/files/transfer/file_receiver.ts";
import { submit } from "./job_lab.ts";
import { test } from "./submission_scene.ts";

/** Writes 4.8 MB, of which only the first line is new each time. */
const TRAINER = "{ pwd; seq 700000; } > output/best.ckpt";

test(
  "results that resemble the previous ones download only the difference",
  TRAINER,
  async ({ signaling, request }) => {
    /** Runs the job, and returns how many file bytes crossed the link. */
    const arrivedBytes = async (output: string) => {
      let arrived = 0;
      const { data } = FileReceiver.prototype;
      FileReceiver.prototype.data = function (index, offset, bytes) {
        arrived += bytes.length;
        data.call(this, index, offset, bytes);
      };
      try {
        const { folder, files } = await submit(signaling, { ...request, output, mayWait: true });
        deepEqual(
          (await describeFolder(folder)).files.filter(({ path }) => path !== "provenance.json"),
          files,
        );
        return arrived;
      } finally {
        FileReceiver.prototype.data = data;
      }
    };
    ok(await arrivedBytes("first") > 4.7e6);
    const again = await arrivedBytes("second");
    ok(again < 300_000, `${again} bytes came`);
    await Deno.remove(join(request.folder, "second"), { recursive: true });
    ok(await arrivedBytes("third") > 4.7e6);
  },
);
