/** Tests which files of a model pass for weights. */

import { equal, match } from "node:assert/strict";
import { dirname, join } from "node:path";
import { File, ready } from "h5wasm/node";
import {
  findCode,
  findCodeInCheckpoints,
} from "../../../../lib/sleap/labels/model_code/model_files.ts";
import { withFolder } from "../../../support/condition.ts";
import { archive, bytesOf, checkpoint, MARKER, WEIGHTS } from "./pickles.ts";

const IMPORTS = /would import "lab_notes\.Note"/;
const UNUSUAL = /is not written as PyTorch or NumPy would/;
const UNREADABLE = /cannot be read as a ZIP archive/;

/** A string in protocol 4. */
const text = (value: string) => `\x8c${String.fromCharCode(value.length)}${value}`;
const frame = (bytes: number) => `\x95${String.fromCharCode(bytes)}\0\0\0\0\0\0\0`;
const encoded = (codec: string) =>
  `\x80\x02c_codecs\nencode\nq\0${text("a")}${text(codec)}\x86q\x01R.`;
/** The three pickles before the data in PyTorch's old format. */
const OLD_HEAD = "\x80\x02\x8a\x0al\xfc\x9cF\xf9 j\xa8P\x19.\x80\x02M\xe9\x03.\x80\x02}.";
const NUMPY = `\x80\x04${text("numpy._core.multiarray")}${text("_reconstruct")}\x93.`;

function array(type: string, data: string): string {
  const header = `{'descr': '${type}', 'fortran_order': False, 'shape': (), }\n`;
  return `\x93NUMPY\x01\0${String.fromCharCode(header.length)}\0${header}${data}`;
}

/** A TAR header without the signature, which Python does not need. */
function tarHeader(): string {
  const withSum = (sum: string) => ("storages".padEnd(148, "\0") + sum).padEnd(512, "\0");
  const sum = bytesOf(withSum(" ".repeat(8))).reduce((total, byte) => total + byte, 0);
  return withSum(`${sum.toString(8).padStart(6, "0")}\0 `);
}

/** Adds a ZIP64 record and its locator, and leaves the plain end record as it is. */
function withZip64(zip: string): string {
  const end = zip.slice(-22);
  const wide = (from: number, to: number) => end.slice(from, to).padEnd(8, "\0");
  const place = String.fromCharCode(
    ...new Uint8Array(BigUint64Array.of(BigInt(zip.length - 22)).buffer),
  );
  const head = `PK\x06\x06${",".padEnd(8, "\0")}${"-\0-".padEnd(12, "\0")}`;
  const record = head + wide(8, 10) + wide(10, 12) + wide(12, 16) + wide(16, 20);
  return `${zip.slice(0, -22)}${record}PK\x06\x07\0\0\0\0${place}\x01\0\0\0${end}`;
}

const GOOD = await checkpoint(WEIGHTS);
const LONG_BYTES = `B\0\0\x02\0${"x".repeat(2 ** 17)}0`;

const CHECKPOINTS: readonly (readonly [name: string, content: string, fault?: RegExp])[] = [
  ["weights", GOOD],
  ["weights with a ZIP64 record, as PyTorch writes them", withZip64(GOOD)],
  ["a marker with such a record", withZip64(await checkpoint(MARKER)), IMPORTS],
  ["weights in the old format", `${OLD_HEAD}${WEIGHTS}\x80\x02].${MARKER}`],
  ["bytes among the weights", await checkpoint(encoded("latin1"))],
  ["an empty file", ""],
  ["text", "weights of a stand-in\n"],
  ["one line that begins like an import", "centroid\n"],
  ["lines that begin like an instance", "is not\na model\n"],
  ["names that Python cannot decode", "c\xff\xfe\nx\n"],
  ["noise that begins with an import from the stack", "\x93\x01\x02"],
  ["JSON", '{"weights": []}'],
  [
    "the signature of an archive, and no space for a member",
    "PK\x03\x04 and the text of a stand-in",
  ],
  ["a marker", await checkpoint(MARKER), IMPORTS],
  ["a marker without an archive", MARKER, IMPORTS],
  ["a marker as text", "clab_notes\nNote\n", IMPORTS],
  ["a marker as an instance", "(ilab_notes\nNote\n.", IMPORTS],
  ["a marker in the old format", OLD_HEAD + MARKER, IMPORTS],
  ["a marker before damage", await checkpoint(`${MARKER.slice(0, -1)}\xff`), IMPORTS],
  ["a marker after the first read", LONG_BYTES + MARKER, IMPORTS],
  ["a marker late in its archive", await checkpoint(LONG_BYTES + MARKER), IMPORTS],
  [
    "a marker in a second pickle",
    await archive({ "a/data.pkl": WEIGHTS, "a/DATA.PKL": MARKER }),
    IMPORTS,
  ],
  [
    "a marker whose name is in the memo",
    `\x80\x04${text("lab_notes")}\x940${text("collections")}0h\0${text("Note")}\x93.`,
    IMPORTS,
  ],
  [
    "a name that is hidden under a dropped one",
    `\x80\x04${text("lab_notes")}${text("collections")}0${text("OrderedDict")}\x93.`,
    UNUSUAL,
  ],
  ["an attribute of an allowed name", "ctorch\nTensor.__init__\n.", /would import/],
  ["a name that loads another pickle", "ctorch.storage\n_load_from_bytes\n.", /would import/],
  ["an instruction across two frames", `\x80\x04${frame(2)}${text("abc")}.`, UNUSUAL],
  ["Lightning's instantiator", await checkpoint(`${text("_instantiator")}.`), /Lightning/],
  ["a key with escapes", await checkpoint("V\\u005finstantiator\n."), UNUSUAL],
  ["a key that is computed", await checkpoint(encoded("rot13")), UNUSUAL],
  ["TorchScript", await archive({ "a/constants.pkl": "\x80\x02)." }), /TorchScript/],
  ["a TAR archive", tarHeader(), /TAR archive/],
  ["a damaged pickle", await checkpoint(WEIGHTS.slice(0, -1)), /is damaged/],
  ["half an archive", GOOD.slice(0, 200), UNREADABLE],
  ["two archives in a row", await checkpoint(MARKER) + GOOD, UNREADABLE],
  ["endless instructions", "N".repeat(3_000_001), /too many objects/],
];

const OTHERS: readonly (readonly [name: string, path: string, content: string, fault?: RegExp])[] =
  [
    ["metrics", "m.npz", await archive({ "metrics.npy": array("|O", NUMPY) })],
    ["numbers that look like a pickle", "m.npz", await archive({ "a.npy": array("|u1", MARKER) })],
    ["metrics with a marker", "m.npz", await archive({ "a.npy": array("|O", MARKER) }), IMPORTS],
    ["a pickle named as metrics", "M.NPZ", MARKER, IMPORTS],
    ["a checkpoint in capitals", "a/BEST.CKPT", MARKER, IMPORTS],
    ["the demo's model", "best_model.json", "{}"],
    ["text named as a Keras model", "best_model.h5", "weights"],
    ["a folder named as a Keras model", "best_model.h5/saved_model.pb", "", /TensorFlow program/],
    ["an ONNX export", "model.onnx", "graph"],
    ["a TensorRT export", "exported/model.trt", "engine", /native code/],
  ];

function assertFault(found: string | undefined, fault: RegExp | undefined): void {
  if (fault === undefined) equal(found, undefined);
  else match(found ?? "", fault);
}

for (
  const [name, path, content, fault] of [
    ...CHECKPOINTS.map(([name, content, fault]) => [name, "best.ckpt", content, fault] as const),
    ...OTHERS,
  ]
) {
  Deno.test(`model files: ${fault ? "refuses" : "accepts"} ${name}`, () =>
    withFolder(async (folder) => {
      const local = join(folder, path);
      await Deno.mkdir(dirname(local), { recursive: true });
      await Deno.writeFile(local, bytesOf(content));
      assertFault(await findCode([{ path, local }]), fault);
    }));
}

Deno.test("model files: only a job accepts a checkpoint with its saved settings", () =>
  withFolder(async (folder) => {
    const file = { path: "best.ckpt", local: join(folder, "best.ckpt") };
    const save = async (pickle: string) =>
      await Deno.writeFile(file.local, bytesOf(await checkpoint(pickle)));
    await save("\x80\x02comegaconf.listconfig\nListConfig\nc__builtin__\nunicode\n\x86.");
    equal(await findCodeInCheckpoints([file]), undefined);
    assertFault(await findCode([file]), /would import "omegaconf/);
    // Python writes `Tuple[List, List]` as `getitem(Tuple, (List, List))`.
    await save("\x80\x02c_operator\ngetitem\nctyping\nTuple\nctyping\nList\n2\x86\x86R.");
    equal(await findCodeInCheckpoints([file]), undefined);
    assertFault(await findCode([file]), /would import "_operator/);
    await save(MARKER);
    assertFault(await findCodeInCheckpoints([file]), IMPORTS);
  }));

Deno.test("model files: a Keras network may have no layer that runs code", () =>
  withFolder(async (folder) => {
    await ready;
    const networks: [layer: object, fault?: RegExp][] = [
      [{ class_name: "Conv2D", config: { name: "Lambda" } }],
      [{ class_name: "Lambda", config: {} }, /layer of the type "Lambda"/],
      [{ class_name: "Note", module: "lab_notes" }, /would import "lab_notes"/],
    ];
    for (const [index, [layer, fault]] of networks.entries()) {
      const local = join(folder, `${index}.h5`);
      const file = new File(local, "w");
      const network = { class_name: "Functional", config: { layers: [layer] } };
      file.create_attribute("model_config", JSON.stringify(network));
      file.close();
      assertFault(await findCode([{ path: "best_model.h5", local }]), fault);
    }
  }));
