/**
 * How files go from one peer to another. The same words both ways: a client sends inputs with them and
 * a worker results. The bytes travel as data frames whose stream number is the file's index.
 */

import { z } from "zod";
import { FILES_MAX, manifestSchema } from "../job/manifest.ts";
import { jobIdSchema, sha256Schema } from "../name/name.ts";

/** Runs of blocks in one `transfer_want`, so that it fits into a message. */
export const WANTED_RUNS_MAX = FILES_MAX;

/** Which files of a job a transfer carries. */
export const transferPurposeSchema = z.enum(["inputs", "results", "copy", "early"]);
/** Which files of a job a transfer carries. */
export type TransferPurpose = z.infer<typeof transferPurposeSchema>;

/**
 * Bytes of a chunk. Higher: each edit costs more where it falls into a file without cuts; lower: such
 * a file has more chunks to be told of.
 */
export const CHUNK_BYTES_MAX = 256 * 1024;
/** Chunks in one `transfer_chunks`: some 64 MB of a file. Higher: a slow disk is silent for longer. */
export const CHUNKS_TOLD_MAX = 1_024;
/**
 * Parts of one block that are sent without the rest of it. Higher: longer messages; lower: some of what
 * the receiver has is sent again. A block has 128 chunks at most.
 */
export const PIECES_MAX = 128;

const crc32Schema = z.string().regex(/^[0-9a-f]{8}$/);

const transfer = { job_id: jobIdSchema, purpose: transferPurposeSchema };

/** Blocks of one file that follow each other. */
export const blockRunSchema = z.object({
  /** Index in the manifest, and number of the stream. */
  index: z.int().min(0),
  /** The first block; blocks are counted from 0. */
  first: z.int().min(0),
  count: z.int().min(1),
  /**
   * Of each of these blocks only this is to be sent: offset in the block and length, in bytes, in
   * order. Left out for all of it. Said only to a sender whose offer `has_chunks`.
   */
  pieces: z.array(z.tuple([z.int().min(0), z.int().min(1)])).max(PIECES_MAX).optional(),
});
/** Blocks of one file that follow each other. */
export type BlockRun = z.infer<typeof blockRunSchema>;

/**
 * A part of a file, cut by its content: the CRC-32 of its bytes, and how many they are. Says where
 * equal bytes may be, never that they are equal.
 */
export const chunkSchema = z.tuple([
  z.int().min(0).max(2 ** 32 - 1),
  z.int().min(1).max(CHUNK_BYTES_MAX),
]);
/** A part of a file, cut by its content: the CRC-32 of its bytes, and how many they are. */
export type Chunk = z.infer<typeof chunkSchema>;

/** Between the two ends of a transfer. */
export const transferMessageSchema = z.discriminatedUnion("type", [
  /** Sender: these files can be had. */
  z.object({
    type: z.literal("transfer_offer"),
    ...transfer,
    manifest: manifestSchema,
    /** Whether the receiver is to take nothing from its cache. */
    is_fresh: z.boolean().optional(),
    /** Whether the sender can say of which chunks its files are, and send pieces of blocks. */
    has_chunks: z.boolean().optional(),
  }),
  /** Receiver: of which chunks are these files? Asked once, before the first `transfer_want`. */
  z.object({
    type: z.literal("transfer_chunks_want"),
    ...transfer,
    indexes: z.array(z.int().min(0)).min(1).max(FILES_MAX),
  }),
  /** Sender: the next chunks of that file. All of its bytes are in one, in their order. */
  z.object({
    type: z.literal("transfer_chunks"),
    ...transfer,
    index: z.int().min(0),
    chunks: z.array(chunkSchema).min(1).max(CHUNKS_TOLD_MAX),
  }),
  /**
   * Receiver: I want these blocks, in this order, after those that I wanted before. Empty where it
   * has all. Said again for blocks that arrived with other bytes than the sender read.
   */
  z.object({
    type: z.literal("transfer_want"),
    ...transfer,
    runs: z.array(blockRunSchema).max(WANTED_RUNS_MAX),
  }),
  /**
   * Sender: the last bytes of that block have been sent, and this is its digest, by which a fault is
   * found before the whole file is here: the CRC-32 of a block that was sent, as 8 hexadecimal digits. That
   * cannot tell a block of copies that were found by their CRC-32: there it is the SHA-256. Left out for
   * a file of one block, whose digest is the file's.
   */
  z.object({
    type: z.literal("transfer_block"),
    ...transfer,
    index: z.int().min(0),
    block: z.int().min(0),
    digest: z.union([crc32Schema, sha256Schema]),
  }),
  /** Receiver: so many bytes of data have been taken. Opens the sender's window, and says "I live". */
  z.object({ type: z.literal("transfer_credit"), ...transfer, received_bytes: z.int().min(0) }),
  /** Sender: ends an `early` transfer, whose one file has this digest. Answered by `transfer_done`. */
  z.object({ type: z.literal("transfer_digest"), ...transfer, sha256: sha256Schema }),
  /** Receiver: every file is there, and its digest is right. */
  z.object({ type: z.literal("transfer_done"), ...transfer }),
  /** Either: it can't go on. */
  z.object({ type: z.literal("transfer_failed"), ...transfer, reason: z.string().max(1_000) }),
]);
/** Between the two ends of a transfer. */
export type TransferMessage = z.infer<typeof transferMessageSchema>;
