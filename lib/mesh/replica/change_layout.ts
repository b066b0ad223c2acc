/**
 * Measures an encoded change without decoding it. Automerge's columns are run-length encoded, so a
 * hundred bytes can hold millions of operations, and its decoder has no limits of its own.
 *
 * The format is specified at https://automerge.org/automerge-binary-format-spec/.
 */

/** The facts about a change that cost no more to read than its bytes. */
export interface ChangeLayout {
  readonly bytes: number;
  /** The number of operations, or of the values that they overwrite if that is higher. */
  readonly operations: number;
  /** The total length of the operations' keys. */
  readonly keyBytes: number;
  /** How many compactions preceded it. Releases without compaction omit it. */
  readonly generation: number | undefined;
  /** The actors that it lists besides its own. */
  readonly otherActors: readonly string[];
}

const MAGIC_AND_CHECKSUM_BYTES = 8;
/** The other chunk types are compressed, and can inflate a thousandfold. */
const UNCOMPRESSED_CHANGE = 1;
const HASH_BYTES = 32;
/** Every decoded operation repeats the actors that it refers to. */
const ACTOR_BYTES_MAX = 32;
/** 49 bits. Longer integers would be rounded here, and so measured differently than they decode. */
const INTEGER_BYTES_MAX = 7;

/**
 * The columns that workers write, by their specification. `dependent` columns are read once per
 * operation, so the others bound them.
 */
const COLUMNS: ReadonlyMap<number, "integers" | "strings" | "dependent"> = new Map([
  [0x01, "dependent"], // object actor
  [0x02, "dependent"], // object counter
  [0x11, "dependent"], // list position actor
  [0x13, "dependent"], // list position counter
  [0x15, "strings"], // map key
  [0x34, "dependent"], // insert flag
  [0x42, "integers"], // action
  [0x56, "dependent"], // value type and length
  [0x57, "dependent"], // value
  [0x70, "dependent"], // number of predecessors
  [0x71, "integers"], // predecessor actor
  [0x73, "integers"], // predecessor counter
]);

/** Returns `undefined` unless `chunk` is one uncompressed change with only the usual parts. */
export function measureChange(chunk: Uint8Array): ChangeLayout | undefined {
  try {
    return readLayout(chunk);
  } catch (error) {
    if (error instanceof MalformedChange) return undefined;
    throw error;
  }
}

function readLayout(chunk: Uint8Array): ChangeLayout {
  const reader = new ChunkReader(chunk);
  reader.take(MAGIC_AND_CHECKSUM_BYTES);
  expect(reader.take(1)[0] === UNCOMPRESSED_CHANGE && reader.unsigned() === reader.remaining);
  reader.take(reader.unsigned() * HASH_BYTES); // dependencies
  readActor(reader);
  reader.unsigned(); // sequence number
  reader.unsigned(); // first operation counter
  reader.signed(); // time
  const message = MESSAGE_DECODER.decode(reader.prefixed());
  const otherActors = reader.list(() => readActor(reader).toHex());
  const columns = reader.list(() => [COLUMNS.get(reader.unsigned()), reader.unsigned()] as const);
  let operations = 0;
  let keyBytes = 0;
  for (const [kind, length] of columns) {
    expect(kind !== undefined);
    const column = reader.take(length);
    if (kind === "dependent") continue;
    const { values, stringBytes } = measureRuns(new ChunkReader(column), kind);
    operations = Math.max(operations, values);
    keyBytes += stringBytes;
  }
  expect(reader.remaining === 0);
  const generation = /^\d{1,12}$/.test(message) ? Number(message) : undefined;
  return { bytes: chunk.length, operations, keyBytes, generation, otherActors };
}

const MESSAGE_DECODER = new TextDecoder("utf-8", { ignoreBOM: true });

function readActor(reader: ChunkReader): Uint8Array {
  const actor = reader.prefixed();
  expect(actor.length <= ACTOR_BYTES_MAX);
  return actor;
}

/**
 * Each run starts with a count. If that is positive, one value follows, which is repeated. If it is
 * negative, that many values follow. If it is zero, a number of nulls follows.
 */
function measureRuns(
  column: ChunkReader,
  kind: "integers" | "strings",
): { readonly values: number; readonly stringBytes: number } {
  let values = 0;
  let stringBytes = 0;
  while (column.remaining > 0) {
    const count = column.signed();
    values += count === 0 ? column.unsigned() : Math.abs(count);
    const [stored, repeats] = count > 0 ? [1, count] : [-count, 1];
    for (let index = 0; index < stored; index++) {
      if (kind === "strings") stringBytes += repeats * column.prefixed().length;
      else column.unsigned();
    }
  }
  return { values, stringBytes };
}

class MalformedChange extends Error {}

function expect(isMet: boolean): asserts isMet {
  if (!isMet) throw new MalformedChange();
}

/** Reads bytes and LEB128 integers, and throws {@linkcode MalformedChange} beyond the end. */
class ChunkReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get remaining(): number {
    return this.#bytes.length - this.#at;
  }

  take(length: number): Uint8Array {
    expect(length <= this.remaining);
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  /** Reads a length, and then that many bytes. */
  prefixed(): Uint8Array {
    return this.take(this.unsigned());
  }

  /** Reads a count, and then that many items. */
  list<Item>(readItem: () => Item): Item[] {
    const length = this.unsigned();
    expect(length <= this.remaining);
    return Array.from({ length }, readItem);
  }

  unsigned(): number {
    let value = 0;
    for (let index = 0;; index++) {
      const byte = this.#bytes[this.#at++];
      expect(byte !== undefined && index < INTEGER_BYTES_MAX);
      value += (byte & 0x7f) * 128 ** index;
      if (byte < 0x80) return value;
    }
  }

  signed(): number {
    const start = this.#at;
    const value = this.unsigned();
    const range = 128 ** (this.#at - start);
    return value < range / 2 ? value : value - range;
  }
}
