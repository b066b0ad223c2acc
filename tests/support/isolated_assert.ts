/**
 * Isolates each test file as it loads. Deno's configuration cannot preload a module, so `scopes` in
 * `deno.json` maps `node:assert/strict` to this one for all files in `tests`.
 */

import { isolate } from "./isolation.ts";
import { saveProgramLogs } from "./program_logs.ts";

export {
  AssertionError,
  deepEqual,
  deepStrictEqual,
  default,
  doesNotMatch,
  doesNotReject,
  doesNotThrow,
  equal,
  fail,
  ifError,
  match,
  notDeepEqual,
  notDeepStrictEqual,
  notEqual,
  notStrictEqual,
  ok,
  partialDeepStrictEqual,
  rejects,
  strictEqual,
  throws,
} from "node:assert/strict";

// Benchmarks, threads and the programs that tests start also import test support.
if (/_test\.[jt]s$/.test(Deno.mainModule ?? "")) addEventListener("unload", isolate());
if (/_(test|trial)\.[jt]s$/.test(Deno.mainModule ?? "")) saveProgramLogs();
