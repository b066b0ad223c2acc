/**
 * Seeds fast-check, so that a commit always gets the same result. `scopes` in `deno.json` maps
 * `fast-check` to this module for all files in `tests`.
 */

import * as fc from "fast-check";
import { HAS_PERMISSIONS } from "./permissions.ts";

const text = (HAS_PERMISSIONS && Deno.env.get("TEST_SEED")) || "1";
if (!/^\d{1,9}$/.test(text)) {
  throw new Error(`TEST_SEED must be a whole number of up to nine digits, not "${text}"`);
}
fc.configureGlobal({ seed: Number(text) });

export default fc;
