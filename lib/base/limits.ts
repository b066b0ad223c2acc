/**
 * Defines the limits that several layers share. A limit that only one file uses is defined there.
 */

/** The default maximum of workers per room. */
export const WORKERS_DEFAULT = 10;
/**
 * Workers in any room. Higher: a full mesh grows as n², to 496 links at 32. Lower: too few for
 * clusters.
 */
export const WORKERS_MAX = 32;
/** Workers that a peer tracks or a message lists: a full room, plus all that it just replaced. */
export const KNOWN_WORKERS_MAX = 2 * WORKERS_MAX;
/** The share of a room's worker limit at which the server and the workers warn. */
export const NEARLY_FULL_SHARE = 0.8;
/** Concurrent clients per room. Higher: more sockets. Lower: a class of students is refused. */
export const CLIENTS_MAX = 100;
/** Rooms per owner. Higher: one stranger takes more of a server's capacity. Lower: labs run out. */
export const ROOMS_PER_OWNER_MAX = 100;
/** One WebSocket frame. Higher: strangers can use more server memory. Lower: large offers fail. */
export const SIGNAL_FRAME_BYTES_MAX = 64 * 1024;
/**
 * One reassembled message on a link. Higher: a peer can use more memory. Lower: long lists fail.
 * The largest configuration must fit, with every line break and quote escaped.
 */
export const LINK_MESSAGE_BYTES_MAX = 1024 * 1024;
/** A peer's metadata as JSON. Higher: worker lists grow. Lower: lists of mounts are truncated. */
export const METADATA_BYTES_MAX = 8 * 1024;
/** Slots per worker, one per GPU. Higher: entries grow. Lower: large machines need two workers. */
export const SLOTS_MAX = 16;
/** The longest period for which a worker can be told to keep results. */
export const KEEP_DAYS_MAX = 36_500;
/** The most timeline entries that members can request from a worker. */
export const SHARED_ENTRIES_MAX = 3_000;
