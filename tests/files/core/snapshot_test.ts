/** Tests which inputs on a mount are copied. */

import { deepEqual } from "node:assert/strict";
import { chooseSnapshots } from "../../../lib/files/core/snapshot.ts";

Deno.test("small inputs are copied first, up to a total, and recordings never", () => {
  const sizes = {
    "a.pkg.slp": 7e8,
    "b.slp": 4e8,
    "best.ckpt": 1e8,
    "c.yaml": 9,
    "d.MP4": 5,
    "1.png": 5,
  };
  const files = Object.entries(sizes).map(([path, bytes]) => ({ path, bytes }));
  const { copied, tooLarge } = chooseSnapshots(files);
  deepEqual(copied.map(({ path }) => path), ["c.yaml", "best.ckpt", "b.slp"]);
  deepEqual(tooLarge.map(({ path }) => path), ["a.pkg.slp"]);
});
