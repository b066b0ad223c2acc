/** Keeps the product from taking a disk's error for a missing file. */

import { isProduct, rule } from "./rule.ts";

const EXEMPT = [
  "lib/os/disk/existence.ts",
  // These lie below that file, and only choose between two errors.
  "lib/os/platform/process_group.ts",
  "lib/os/platform/renaming.ts",
];

/** Reports any use of `existsSync` in the product. */
export const absence: Deno.lint.Rule = rule((path, report) => ({
  Identifier(node) {
    if (node.name !== "existsSync" || !isProduct(path)) return;
    if (EXEMPT.some((start) => path.startsWith(start))) return;
    report({
      message: "existsSync returns false on any error, so a failing disk looks empty",
      hint: "Use lib/os/disk/existence.ts or lib/os/disk/probe.ts",
    }, node);
  },
}));
