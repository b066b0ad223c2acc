/**
 * Counts the names in a large group's B-tree index (HDF5 File Format Specification, III.A.2).
 * Listing trusts the count in the index's header and lookup does not, so a file can hide names.
 */

import { damaged, numberAt, startsWith } from "./hdf5_number.ts";

const HEADER_SIGNATURE = "BTHD";
const NODE_SIGNATURE = "BTIN";
/** A node's overhead: signature, version, type and checksum. */
const AROUND_NODE_BYTES = 10;
const BEFORE_RECORDS_BYTES = 6;

/** Reads `bytes` at an address of the file. */
type Read = (place: { readonly at: number; readonly bytes: number }) => Uint8Array;

/** A B-tree node. `records` excludes those of its children. */
interface Node {
  readonly at: number;
  readonly records: number;
  /** The node's height; 0 for a leaf. */
  readonly depth: number;
}

/**
 * Counts the names in the index at `address`.
 *
 * @param sizes The sizes of an address and of a length in this file.
 * @throws {Error} If the index is missing or invalid.
 */
export function countNames(
  read: Read,
  address: number,
  { offsetBytes, lengthBytes }: { readonly offsetBytes: number; readonly lengthBytes: number },
): number {
  const header = read({ at: address, bytes: 18 + offsetBytes + lengthBytes });
  if (!startsWith(header, HEADER_SIGNATURE)) throw damaged("missing group index");
  const nodeBytes = numberAt(header, 6, 4);
  const recordBytes = numberAt(header, 10, 2);
  const root = {
    at: numberAt(header, 16, offsetBytes),
    records: numberAt(header, 16 + offsetBytes, 2),
    depth: numberAt(header, 12, 2),
  };
  const pointers = pointersOf({ nodeBytes, recordBytes, offsetBytes, depth: root.depth });
  const nodes: Node[] = [root];
  let names = 0;
  for (let node = nodes.pop(); node !== undefined; node = nodes.pop()) {
    names += node.records;
    if (node.depth === 0) continue;
    const bytes = read({ at: node.at, bytes: nodeBytes });
    if (!startsWith(bytes, NODE_SIGNATURE)) throw damaged("incomplete index");
    const { pointerBytes, countBytes } = pointers[node.depth] ?? { pointerBytes: 0, countBytes: 0 };
    const first = BEFORE_RECORDS_BYTES + node.records * recordBytes;
    for (let child = 0; child <= node.records; child++) {
      const at = first + child * pointerBytes;
      nodes.push({
        at: numberAt(bytes, at, offsetBytes),
        records: numberAt(bytes, at + offsetBytes, countBytes),
        depth: node.depth - 1,
      });
    }
  }
  return names;
}

/**
 * Returns the child pointer layout at each depth. Each count is just wide enough for its maximum.
 */
function pointersOf(
  { nodeBytes, recordBytes, offsetBytes, depth: depthMax }: {
    readonly nodeBytes: number;
    readonly recordBytes: number;
    readonly offsetBytes: number;
    readonly depth: number;
  },
): { readonly pointerBytes: number; readonly countBytes: number }[] {
  const leafMax = Math.floor((nodeBytes - AROUND_NODE_BYTES) / recordBytes);
  const countBytes = bytesFor(leafMax);
  const pointers = [{ pointerBytes: 0, countBytes }];
  let belowMax = leafMax;
  for (let depth = 1; depth <= depthMax; depth++) {
    const pointerBytes = offsetBytes + countBytes + (depth === 1 ? 0 : bytesFor(belowMax));
    const room = nodeBytes - AROUND_NODE_BYTES - pointerBytes;
    const recordsMax = Math.floor(room / (recordBytes + pointerBytes));
    // No real file has an index this large.
    if (!(recordsMax > 0 && belowMax < Number.MAX_SAFE_INTEGER)) throw damaged("invalid index");
    belowMax = (recordsMax + 1) * belowMax + recordsMax;
    pointers.push({ pointerBytes, countBytes });
  }
  return pointers;
}

function bytesFor(most: number): number {
  return Math.floor(Math.log2(most) / 8) + 1;
}
