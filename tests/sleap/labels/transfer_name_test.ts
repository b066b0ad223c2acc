/** Tests that any file name maps to one that is safe on a worker and on sleap-nn's command line. */

import { deepEqual, doesNotThrow, equal, match, rejects } from "node:assert/strict";
import { basename, join } from "node:path";
import fc from "fast-check";
import { nameFault } from "../../../lib/protocol/name/file_name.ts";
import { hydraText } from "../../../lib/sleap/config/hydra_text.ts";
import { InputBundle } from "../../../lib/sleap/labels/input_bundle.ts";
import { transferName } from "../../../lib/sleap/labels/transfer_name.ts";
import { withFolder } from "../../support/condition.ts";

Deno.test("a transfer name is always valid and keeps the extension", async () => {
  equal(transferName("果蝇 (1), day's.mp4"), "果蝇 (1), day's.mp4");
  const stems = fc.oneof(
    fc.string(),
    fc.string({
      unit: fc.nat(0x1ffff).map((code) => String.fromCodePoint(code)),
      maxLength: 200,
      size: "max",
    }),
  );
  await fc.assert(
    fc.property(stems, (stem) => {
      const name = transferName(`${stem}.pkg.slp`);
      equal(nameFault(name), undefined);
      doesNotThrow(() => hydraText(name));
      match(name, /\.pkg\.slp$/);
    }),
    { examples: [["12:30:00"], ["a>b"], ["${x}"], ["-1"], ["con"]] },
  );
});

for (
  const names of [
    ["frame1.png", "frame2.png", "frame10.png"],
    ["IMG_1.JPG", "IMG_2.jpg"],
    ["12:00_9.png", "12:00_10.png"],
  ]
) {
  const ignore = Deno.build.os === "windows" && names.join().includes(":");
  Deno.test(
    `sleap-io finds the uploads of ${names.join(", ")} in that order`,
    { ignore },
    () =>
      withFolder(async (folder) => {
        for (const name of [...names, "notes.txt"]) {
          await Deno.writeTextFile(join(folder, name), "");
        }
        await using bundle = await InputBundle.open(folder);
        const found = bundle.images.filter(({ path }) => /\.(png|jpg)$/.test(path))
          .toSorted((one, other) => one.path < other.path ? -1 : 1);
        deepEqual(found.map(({ local }) => basename(local)), names);
        deepEqual(found.flatMap(({ path }) => nameFault(path) ?? []), []);
      }),
  );
}

Deno.test("a folder with two series of images is refused with their names", () =>
  withFolder(async (folder) => {
    for (const name of ["1.png", "2.png", "background.png"]) {
      await Deno.writeTextFile(join(folder, name), "");
    }
    await rejects(InputBundle.open(folder), /start with 1\.png, background\.png\. Move each/);
  }));
