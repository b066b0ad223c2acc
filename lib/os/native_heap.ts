/**
 * Returns freed native memory to the system. glibc keeps what each thread has freed, so a worker
 * would stay at the size of its largest burst of work.
 */

import { SECOND_MS } from "../base/time.ts";
import { PLATFORM } from "./platform/platform.ts";

const CHECK_MS = 5 * SECOND_MS;
/** The growth after which the heap is trimmed. Lower: transfers must map their buffers again more often. */
const GROWTH_BYTES = 16e6;

/** Returns a check that calls `trim` if the process has grown since its smallest size after the last call. */
export function growthCheck(residentBytes: () => number, trim: () => void): () => void {
  let least = residentBytes();
  return () => {
    const bytes = residentBytes();
    least = Math.min(least, bytes);
    if (bytes - least < GROWTH_BYTES) return;
    trim();
    least = residentBytes();
  };
}

/** Trims the heap whenever it has grown, until disposed of. Other systems than Linux need no help. */
export function keepNativeHeapTrimmed(): Disposable {
  const stack = new DisposableStack();
  if (!PLATFORM.hasProc) return stack;
  const libc = stack.adopt(
    Deno.dlopen("libc.so.6", { malloc_trim: { parameters: ["usize"], result: "i32" } }),
    (library) => library.close(),
  );
  const check = growthCheck(() => Deno.memoryUsage().rss, () => libc.symbols.malloc_trim(0n));
  Deno.unrefTimer(stack.adopt(setInterval(check, CHECK_MS), clearInterval));
  return stack;
}
