/** Tests that any file name maps to one that is safe on a worker and on sleap-nn's command line. */

import { deepEqual, doesNotThrow, equal, match } from "node:assert/strict";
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

Deno.test("the images of a folder keep their order if some must be renamed", () =>
  withFolder(async (folder) => {
    const names = ["-1.png", "10.png", "9.jpg", "~.png"];
    for (const name of [...names, "notes.txt"]) await Deno.writeTextFile(join(folder, name), "");
    await using bundle = await InputBundle.open(folder);
    const sent = bundle.images.toSorted((one, other) => one.path < other.path ? -1 : 1);
    deepEqual(sent.map(({ local }) => basename(local)), names);
    deepEqual(sent.flatMap(({ path }) => nameFault(path) ?? []), []);
  }));
