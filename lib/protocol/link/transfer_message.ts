/**
 * File transfer messages. They are symmetric: a client uses them to send inputs, and a worker to
 * send results. File contents travel in data frames whose stream number is the file's index.
 */

import { z } from "zod";
import { FILES_MAX, manifestSchema } from "../job/manifest.ts";
import { jobIdSchema, sha256Schema } from "../name/name.ts";

/** Maximum block ranges in one `transfer_want`, so that it fits into a message. */
export const WANTED_RUNS_MAX = FILES_MAX;

/** Which files of a job a transfer carries. */
export const transferPurposeSchema = z.enum(["inputs", "results", "copy"]);
export type TransferPurpose = z.infer<typeof transferPurposeSchema>;

/**
 * Maximum chunk size. Higher: an edit costs more in data without content-defined boundaries; lower:
 * such data has more chunks to list.
 */
export const CHUNK_BYTES_MAX = 256 * 1024;
/**
 * Maximum chunks in one `transfer_chunks`, about 64 MB of a file. Higher: a sender with a slow disk
 * is silent for longer.
 */
export const CHUNKS_PER_MESSAGE = 1_024;
/**
 * Maximum pieces requested of one block. Higher: longer messages; lower: data that the receiver
 * already has is resent. A block has at most 128 chunks.
 */
export const PIECES_MAX = 128;

const crc32Schema = z.string().regex(/^[0-9a-f]{8}$/);

const transfer = { job_id: jobIdSchema, purpose: transferPurposeSchema };

/** A range of consecutive blocks in one file. */
export const blockRunSchema = z.object({
  /** The file's index in the manifest, which is also its stream number. */
  index: z.int().min(0),
  /** The first block; blocks are counted from 0. */
  first: z.int().min(0),
  count: z.int().min(1),
  /**
   * The parts of each block to send, as ordered `[offset, length]` pairs in bytes. Absent for whole
   * blocks.
   */
  pieces: z.array(z.tuple([z.int().min(0), z.int().min(1)])).max(PIECES_MAX).optional(),
});
export type BlockRun = z.infer<typeof blockRunSchema>;

/**
 * A content-defined chunk as `[crc32, length]`. A match suggests equal bytes but does not prove it.
 */
export const chunkSchema = z.tuple([
  z.int().min(0).max(2 ** 32 - 1),
  z.int().min(1).max(CHUNK_BYTES_MAX),
]);
export type Chunk = z.infer<typeof chunkSchema>;

/** Any transfer message. */
export const transferMessageSchema = z.discriminatedUnion("type", [
  /** From the sender: offers these files. */
  z.object({
    type: z.literal("transfer_offer"),
    ...transfer,
    manifest: manifestSchema,
    /** Set to bypass the receiver's cache. */
    is_fresh: z.boolean().optional(),
  }),
  /**
   * From the receiver: requests the chunk lists of these files. Sent once, before the first
   * `transfer_want`.
   */
  z.object({
    type: z.literal("transfer_chunks_want"),
    ...transfer,
    indexes: z.array(z.int().min(0)).min(1).max(FILES_MAX),
  }),
  /** From the sender: the next chunks of a file. They are in order and cover every byte. */
  z.object({
    type: z.literal("transfer_chunks"),
    ...transfer,
    index: z.int().min(0),
    chunks: z.array(chunkSchema).min(1).max(CHUNKS_PER_MESSAGE),
  }),
  /**
   * From the receiver: appends these blocks to the send queue, in order. Empty if nothing is
   * missing. Sent again for blocks that arrived corrupted.
   */
  z.object({
    type: z.literal("transfer_want"),
    ...transfer,
    runs: z.array(blockRunSchema).max(WANTED_RUNS_MAX),
    /** Always set. Without it, a sender of 0.7.0 does not pace itself. */
    reports_arrival: z.boolean().optional(),
  }),
  /**
   * From the sender: ends a block with its digest, so that corruption is found before the file is
   * complete. The digest is a CRC-32 in 8 hexadecimal digits if the whole block was sent. It is a
   * SHA-256 if only pieces were sent, since the receiver cannot trust the rest. A single-block file
   * has no such message, because the file's digest covers it.
   */
  z.object({
    type: z.literal("transfer_block"),
    ...transfer,
    index: z.int().min(0),
    block: z.int().min(0),
    digest: z.union([crc32Schema, sha256Schema]),
  }),
  /**
   * From the receiver: acknowledges data. This opens the sender's window and serves as a keepalive.
   */
  z.object({
    type: z.literal("transfer_credit"),
    ...transfer,
    received_bytes: z.int().min(0),
    /** Includes the bytes that wait to be written. The sender paces itself by it. */
    arrived_bytes: z.int().min(0).optional(),
  }),
  /** From the receiver: every file has arrived and matches its digest. */
  z.object({ type: z.literal("transfer_done"), ...transfer }),
  /** From either side: aborts the transfer. */
  z.object({
    type: z.literal("transfer_failed"),
    ...transfer,
    reason: z.string().max(1_000),
    /** From the receiver: whether its disk is the cause. */
    is_disk_fault: z.boolean().exactOptional(),
  }),
]);
export type TransferMessage = z.infer<typeof transferMessageSchema>;
