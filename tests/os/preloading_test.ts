/** Tests which of a process's mapped files are preloaded. */

import { deepEqual } from "node:assert/strict";
import { parseMappings } from "../../lib/os/preloading.ts";

Deno.test("preloading: only readable, private mappings of named files count", () => {
  const maps = [
    "5500-5600 r--p 00000000 00:2f 12    /home/a b/deno",
    "5600-5700 r-xp 00001000 00:2f 12    /home/a b/deno",
    "5800-5900 ---p 00002000 00:2f 12    /home/a b/deno",
    "7f00-7f10 rw-s 00000000 00:2f 13    /home/cache-shm",
    "7f10-7f20 r-xp 00000000 00:2f 14    /tmp/addon.node (deleted)",
    "7f20-7f30 r-xp 00000000 00:00 0     [vdso]",
  ];
  deepEqual(parseMappings(maps.join("\n")), [{
    path: "/home/a b/deno",
    address: 0x5500n,
    bytes: 0x100n,
  }, { path: "/home/a b/deno", address: 0x5600n, bytes: 0x100n }]);
});
