/** Defines the V8 flags for builds and benchmarks. `deno task start` repeats them. */

/**
 * `--max-semi-space-size`: with a small young generation, a server stays near 140 MB while a
 * thousand workers join and leave.
 *
 * `--no-parallel-scavenge`: for so small a generation, waking threads costs more CPU than it saves time.
 *
 * `--heap-growing-percent`: by default a heap may grow to four times its live data, which is 400 MB for
 * a batch of 10,000 tasks. `--initial-old-space-size` exempts small heaps, which would otherwise be
 * collected so often that a werift link, which allocates 64 KiB per datagram, is a third slower.
 *
 * `--wasm-tiering-budget`: ten times the usual work before WebAssembly is optimized. A worker that
 * changes its status a few times a day would spend more on optimizing Automerge than on running it,
 * a third of the cost of its first changes. Reading labels is heavy enough to be optimized anyway.
 *
 * `--memory-reducer-gc-count`: one full collection when a process becomes idle, instead of two. The
 * second costs 60 ms and frees about 1 MB.
 *
 * `--no-short-builtin-calls`: otherwise each new thread opens the executable to map its built-in functions
 * again. The main thread waits for that, so a worker that is installed on a share would hang with it.
 */
export const V8_FLAGS =
  "--max-semi-space-size=4,--no-parallel-scavenge,--heap-growing-percent=20,--initial-old-space-size=64,--wasm-tiering-budget=130000000,--memory-reducer-gc-count=1,--no-short-builtin-calls";
