/** Judges the content of a model's files by what `torch.load`, `numpy.load` and Keras would do with it. */

import { quote } from "../../../../base/text.ts";
import { littleEndian } from "./pickle_opcodes.ts";
import { type PickleEnd, scanPickle } from "./pickle_scan.ts";

/** The start of a file or of an archive's member, and the length of all of it. */
export interface Content {
  readonly bytes: Uint8Array;
  readonly size: number;
}

/** Judges some content. Only `refused` and `unfinished` speak against it. */
export type Judge = (content: Content) => PickleEnd;

/** The names that PyTorch itself accepts as weights. Protocol 2 uses the module names of Python 2. */
const WEIGHTS = [
  /^collections\.(OrderedDict|Counter)$/,
  /^(builtins|__builtin__)\.(set|bytearray|complex)$/,
  /^torch\.(cuda\.)?(sparse\.)?([A-Z][A-Za-z0-9]*)?(Tensor|Storage)$/,
  /^torch\.storage\.(Untyped|Typed)Storage$/,
  /^torch\.(Size|device|bool|(b?float|complex|q?u?int|bits)\d\w*|per_(tensor|channel)_\w+)$/,
  /^torch\.(_utils\._rebuild_\w+|_tensor\._rebuild_from_type_v2)$/,
  /^torch\.(nn\.parameter\.Parameter|serialization\._get_layout)$/,
];

/**
 * A training's configuration, as sleap-nn saves it if `min_lr` is a list. A job puts placeholders in its
 * place (`saved_settings.py`). Another program would build it, and `str` could then spell out a key that
 * the scan does not see. A nested type, such as that of a bottom-up model's edges, is a call of `getitem`.
 */
const SETTINGS = [
  /^omegaconf\.\w+\.\w*(Config|Metadata|Node)$/,
  /^sleap_nn\.config\.\w+\.\w+Config$/,
  /^__builtin__\.(bool|dict|float|list|long|tuple|unicode)$/,
  /^(collections\.defaultdict|_operator\.getitem|typing\.(Any|Dict|List|Optional|Tuple|Union))$/,
];

/** Arrays and plain containers, which make up a model's metrics. SLEAP up to 1.4 has a class of its own. */
const ARRAYS = [
  /^numpy\.(ndarray|dtype|_?core\.(multiarray\.(_reconstruct|scalar)|numeric\._frombuffer))$/,
  /^builtins\.(set|frozenset|list|dict|int|float|complex|bytearray)$/,
  /^collections\.(OrderedDict|Counter|defaultdict)$/,
  /^pathlib\.(_local\.)?(Pure)?(Posix|Windows)Path$/,
  /^sleap\.instance\.PointArray$/,
];

/** PyTorch's format before 1.6 has a magic number, a version, facts of the system, the data and keys. */
const LEGACY_PICKLES = 5;
const TAR_HEADER_BYTES = 512;
const TAR_CHECKSUM = { from: 148, to: 156 };

const ARRAY_MAGIC = "\x93NUMPY";
const ARRAY_HEADER_BYTES_MAX = 65_536;
/** The whole header of an array of numbers or text, whose data is not a pickle. */
const PLAIN_ARRAY =
  /^\{'descr': '[<>|][biufcSUmM][\w[\]]*', 'fortran_order': (True|False), 'shape': \([\d, ]*\), \} *\n$/;

/** The Keras layers that hold a function or the name of one. */
const CALLING_LAYER = /Lambda|TensorFlowOp|Method|Property/;

const HARMLESS = { type: "invalid" } as const;

/** Judges a pickle in the ZIP archive that `torch.save` writes. */
export function judgeArchivedPickle(content: Content): PickleEnd {
  return judgeWholePickle(content, isWeight);
}

/** The same for a checkpoint that only a job will load. */
export function judgeJobPickle(content: Content): PickleEnd {
  return judgeWholePickle(content, (name) => isWeight(name) || isSetting(name));
}

function judgeWholePickle(
  { bytes, size }: Content,
  isAllowed: (name: string) => boolean,
): PickleEnd {
  const end = scanPickle(bytes, 0, { size, isCheckpoint: true, isAllowed });
  return end.type === "invalid" ? { type: "refused", reason: "is damaged" } : end;
}

/**
 * Judges a checkpoint that is not a ZIP archive. `torch.load` tries it as a TAR archive and then as
 * pickles, so most text makes it fail at once, and is harmless.
 */
export function judgeBareCheckpoint({ bytes, size }: Content): PickleEnd {
  // PyTorch up to 2.5 runs the code in such an archive even if it is asked for weights only.
  if (isTar(bytes)) return { type: "refused", reason: "is a TAR archive, which could hold code" };
  let end: PickleEnd = { type: "loaded", end: 0 };
  for (let count = 0; count < LEGACY_PICKLES && end.type === "loaded"; count++) {
    end = scanPickle(bytes, end.end, { size, isCheckpoint: count > 0, isAllowed: isWeight });
  }
  return end;
}

/** Judges a file that `numpy.load` opens, or a member of one. It takes any unknown format for a pickle. */
export function judgeArray({ bytes, size }: Content): PickleEnd {
  const rules = { size, isCheckpoint: false, isAllowed: isArrayPart };
  if (latin1(bytes.subarray(0, ARRAY_MAGIC.length)) !== ARRAY_MAGIC) {
    return scanPickle(bytes, 0, rules);
  }
  // Two bytes of version precede the header's length, which has two bytes only in version 1.
  const lengthAt = ARRAY_MAGIC.length + 2;
  const headerAt = lengthAt + (bytes[ARRAY_MAGIC.length] === 1 ? 2 : 4);
  const dataAt = headerAt + littleEndian(bytes.subarray(lengthAt, headerAt));
  const isPlain = dataAt <= Math.min(bytes.length, ARRAY_HEADER_BYTES_MAX) &&
    PLAIN_ARRAY.test(latin1(bytes.subarray(headerAt, dataAt)));
  return isPlain ? HARMLESS : scanPickle(bytes, dataAt, rules);
}

/** Returns why Keras could run code when it builds the network of an HDF5 file's `model_config`. */
export function kerasFault(network: unknown): string | undefined {
  if (network === undefined) return undefined;
  const unreadable = "has a network that cannot be read";
  if (typeof network !== "string") return unreadable;
  let fault: string | undefined;
  try {
    JSON.parse(network, (key, value: unknown) => {
      if (typeof value !== "string") return value;
      if (key === "class_name" && CALLING_LAYER.test(value)) {
        fault ??= `has a layer of the type ${quote(value)}, which runs code`;
      }
      if (key === "module" && !/^keras(\.(layers|initializers|regularizers))?$/.test(value)) {
        fault ??= `would import ${quote(value)}`;
      }
      return value;
    });
  } catch {
    return unreadable;
  }
  return fault;
}

function isWeight(name: string): boolean {
  return WEIGHTS.some((pattern) => pattern.test(name));
}

function isSetting(name: string): boolean {
  return SETTINGS.some((pattern) => pattern.test(name));
}

function isArrayPart(name: string): boolean {
  return ARRAYS.some((pattern) => pattern.test(name));
}

/** Python's `tarfile` needs no signature. It accepts any header whose checksum is right. */
function isTar(bytes: Uint8Array): boolean {
  if (bytes.length < TAR_HEADER_BYTES) return false;
  const header = bytes.slice(0, TAR_HEADER_BYTES);
  const field = header.slice(TAR_CHECKSUM.from, TAR_CHECKSUM.to);
  header.fill(0x20, TAR_CHECKSUM.from, TAR_CHECKSUM.to);
  const unsigned = header.reduce((sum, byte) => sum + byte, 0);
  const signed = new Int8Array(header.buffer).reduce((sum, byte) => sum + byte, 0);
  const [digits = ""] = latin1(field).split("\0");
  const octal = parseInt(digits.replace(/[^0-7]/g, "") || "0", 8);
  // A first byte of 0x80 or 0xff marks a number in base 256.
  const binary = Number(BigInt.asIntN(56, new DataView(field.buffer).getBigUint64(0)));
  const stated = field[0] === 0x80 || field[0] === 0xff ? binary : octal;
  return [unsigned, signed].some((sum) => Math.abs(sum) === Math.abs(stated));
}

function latin1(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
}
