/** The flags of V8 that programs are made with and measured with, as `deno task start` has them. */

/**
 * A small young generation: a server with a thousand workers that come and go keeps some 140 MB. Not
 * `--heap-growing-percent`, which keeps no less and collects so often that a werift link is slower by
 * a third: each of its datagrams is a buffer of 64 KiB (measured).
 *
 * Ten times as much work as usual before WebAssembly is compiled for speed: a worker that changes its status a few
 * times a day spends more on compiling Automerge than on running it, a third of what the first changes cost.
 * What reads labels does so much that it is compiled all the same.
 *
 * One full collection when a process has come to rest, not two: the second costs 60 ms and frees about 1 MB.
 */
export const V8_FLAGS =
  "--max-semi-space-size=4,--wasm-tiering-budget=130000000,--memory-reducer-gc-count=1";
