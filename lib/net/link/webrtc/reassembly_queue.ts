/**
 * Bounds werift's SCTP reassembly queue. werift 0.29.4 advertises a receive window but does not
 * enforce it. This file reads werift's fields without importing it.
 */

/**
 * The allowed overrun of the window. Higher: a peer that never completes a message costs more
 * memory; lower: one late packet trips it.
 */
const EXCESS_BYTES_MAX = 64 * 1024;
/** Maximum queued fragments. An honest peer has about 900 in flight, or more if they are small. */
const PARTS_MAX = 4_096;
/** A link uses one. */
const STREAMS_MAX = 16;

/** The private fields of werift's SCTP that are read. A test fails if they change. */
interface Fields {
  /** The remaining receive window, negative after an overrun. */
  readonly advertisedRwnd: number;
  readonly inboundStreams: Readonly<Record<string, { readonly reassembly: readonly unknown[] }>>;
  /** Holds the fragments that arrive while the reset of their stream is pending. */
  readonly deferredReset: { readonly heldChunks: readonly unknown[] } | undefined;
}

/** Whether the peer has exceeded what an honest one would send. */
export function exceedsReassemblyLimit(sctp: object): boolean {
  const windowBytes: Fields["advertisedRwnd"] = Reflect.get(sctp, "advertisedRwnd");
  if (windowBytes < -EXCESS_BYTES_MAX) return true;
  const inbound: Fields["inboundStreams"] = Reflect.get(sctp, "inboundStreams");
  const streams = Object.values(inbound);
  const reset: Fields["deferredReset"] = Reflect.get(sctp, "deferredReset");
  const held = reset?.heldChunks.length ?? 0;
  return streams.length > STREAMS_MAX ||
    streams.reduce((parts, { reassembly }) => parts + reassembly.length, held) > PARTS_MAX;
}
