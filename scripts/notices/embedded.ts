/**
 * Lists the software inside the native addons, the WebAssembly modules and Deno, which no manifest
 * declares. Versions are read from the binary if it has them. The other facts come from each
 * project's build and licence files, so a new version fails the build until it is reviewed here.
 */

import { TARGETS } from "../compile/target.ts";
import { type Component, idOf } from "./component.ts";

function github(repository: string, license: string, copyright?: string): Component {
  const name = repository.slice(repository.indexOf("/") + 1);
  return { name, license, copyright, source: `https://github.com/${repository}` };
}

/** Adds the version that `pattern` captures in `binary`, and a CPE if the vendor has one. */
function versioned(part: Component, binary: string, pattern: RegExp, vendor?: string): Component {
  const version = pattern.exec(binary)?.[1];
  if (version === undefined) {
    throw new Error(`Cannot find the version of ${part.name}. Update scripts/notices/embedded.ts.`);
  }
  const cpe = `cpe:2.3:a:${vendor}:${part.name}:${version}:*:*:*:*:*:*:*`;
  return { ...part, version, ...(vendor === undefined ? {} : { cpe }) };
}

function addonParts(binary: string): Component[] {
  const openssl = github("openssl/openssl", "Apache-2.0");
  const gcc = github("gcc-mirror/gcc", "GPL-3.0-or-later WITH GCC-exception-3.1");
  return [
    versioned(openssl, binary, /OpenSSL (\d+\.\d+\.\d+[a-z]*) +\d+ \w{3} \d{4}/, "openssl"),
    { ...github("paullouisageneau/libdatachannel", "MPL-2.0"), version: "0.25.1" },
    // The submodules of that libdatachannel. Two are at commits without a tag.
    { ...github("paullouisageneau/libjuice", "MPL-2.0"), version: "1.7.7" },
    {
      ...github("cisco/libsrtp", "BSD-3-Clause", "2001-2017 Cisco Systems, Inc."),
      version: "2.8.0",
    },
    {
      ...github("paullouisageneau/usrsctp", "BSD-3-Clause"),
      copyright: "2015 Randall Stewart and Michael Tuexen",
      version: "b80710d0",
    },
    { ...github("SergiusTheBest/plog", "MIT", "2022 Sergey Podobry"), version: "94899e0b" },
    github("nodejs/node-addon-api", "MIT", "2017 Node.js API collaborators"),
    ...(binary.includes("GCC: (") ? [{ ...gcc, name: "libstdc++" }] : []),
  ];
}

const ZLIB = github("madler/zlib", "Zlib", "Jean-loup Gailly and Mark Adler");
const EMSCRIPTEN = github("emscripten-core/emscripten", "MIT", "2010-2014 Emscripten authors");
/** Emscripten's runtime, with its own copies of the C and C++ libraries. */
const EMSCRIPTEN_PARTS = [
  EMSCRIPTEN,
  { ...EMSCRIPTEN, name: "musl", copyright: "2005-2020 Rich Felker, et al." },
  { name: "libc++", license: "Apache-2.0 WITH LLVM-exception", source: EMSCRIPTEN.source },
];

function zlibIn(binary: string): Component {
  return versioned(ZLIB, binary, /\0(1\.3\.\d+)\0/, "zlib");
}

/** zip.js keeps its module compressed in a script. Its zlib is a modified copy. */
function zipParts(): Component[] {
  const source = "https://github.com/gildas-lormeau/zlib-streams";
  return [{ ...ZLIB, version: "1.3.1.1-motley", source }, ...EMSCRIPTEN_PARTS];
}

function hdf5Parts(binary: string): Component[] {
  const authors = "Mathis Rosenhauer, Moritz Hanke, Joerg Behrens, Luis Kornblueh";
  return [
    versioned(github("HDFGroup/hdf5", "HDF5"), binary, /HDF5 Version: ([\d.]+)/, "hdfgroup"),
    github("MathisRosenhauer/libaec", "BSD-2-Clause", authors),
    zlibIn(binary),
    ...EMSCRIPTEN_PARTS,
  ];
}

function mediaInfoParts(binary: string): Component[] {
  const library = github("MediaArea/MediaInfoLib", "BSD-2-Clause", "2002-2025 MediaArea.net SARL");
  // These are in its folder Source/ThirdParty.
  const { source } = library;
  return [
    versioned(library, binary, /MediaInfoLib - v([\d.]+)/),
    { name: "fmt", license: "MIT", copyright: "2012-present Victor Zverovich", source },
    { name: "tfsxml", license: "MIT", copyright: "MediaArea.net SARL", source },
    { name: "tinyxml2", license: "Zlib", copyright: "Lee Thomason", source },
    github("MediaArea/ZenLib", "Zlib", "2002-2020 MediaArea.net SARL"),
    zlibIn(binary),
    ...EMSCRIPTEN_PARTS,
  ];
}

/**
 * The crates of `cargo tree -p automerge-wasm -e normal,no-proc-macro` for WebAssembly, and two of
 * Rust's standard library. We take Apache-2.0 if a crate offers it as a choice.
 */
const CRATES: readonly (readonly [names: string, license: string, copyright?: string])[] = [
  [
    `block-buffer cfg-if chacha20 const-oid crypto-common digest dlmalloc ed25519 either flate2
    futures-core futures-task futures-util getrandom hashbrown hex hybrid-array itertools itoa js-sys
    leb128 pin-project-lite rand rand_core rustc-hash serde serde_bytes serde_core serde_json sha2
    signature smol_str thiserror tinyvec typenum unicode-segmentation wasm-bindgen
    wasm-bindgen-shared web-sys`,
    "Apache-2.0",
  ],
  [
    "curve25519-dalek",
    "BSD-3-Clause",
    "2016-2026 isis agora lovecruft, Henry de Valence, Tony Arcieri, Michael Rosenberg, The Beneficial AI Foundation",
  ],
  ["ed25519-dalek", "BSD-3-Clause", "2017-2019 isis agora lovecruft"],
  ["memchr", "MIT", "2015 Andrew Gallant"],
  ["serde-wasm-bindgen", "MIT", "2019 Cloudflare, Inc."],
  ["slab", "MIT", "2019 Carl Lerche"],
  ["subtle", "BSD-3-Clause", "2016-2024 Isis Agora Lovecruft, Henry de Valence"],
  ["tracing tracing-core", "MIT", "2019 Tokio Contributors"],
  ["unicode-ident", "Apache-2.0 AND Unicode-3.0"],
  ["zlib-rs", "Zlib", "2024 Trifecta Tech Foundation"],
  ["zmij", "MIT", "David Tolnay"],
];

function automergeParts(binary: string): Component[] {
  // A crate that can panic leaves its source folder in the binary.
  const folders = binary.matchAll(/crates\.io-\w+\/([\w-]+?)-(\d+\.\d+\.\d+[^/]*)\//g);
  const versions = new Map([...folders].map(([, name, version]) => [name, version]));
  const crates = CRATES.flatMap(([names, license, copyright]) =>
    names.split(/\s+/).map((name) => {
      const version = versions.get(name);
      const purl = `pkg:cargo/${idOf({ name, version })}`;
      return { name, version, license, copyright, purl, source: `https://docs.rs/crate/${name}` };
    })
  );
  for (const name of versions.keys()) {
    if (crates.some((crate) => crate.name === name)) continue;
    throw new Error(`The crate ${name} has no known licence. Update scripts/notices/embedded.ts.`);
  }
  return [{ ...github("rust-lang/rust", "Apache-2.0"), name: "rust-std" }, ...crates];
}

const REVIEWED = new Map([
  ["@automerge/automerge@3.6.0", automergeParts],
  ["@zip.js/zip.js@2.54.0", zipParts],
  ["h5wasm@0.10.3", hdf5Parts],
  ["mediainfo.js@0.3.9", mediaInfoParts],
  ...TARGETS.map(({ addon }) => [`${addon}@0.34.0`, addonParts] as const),
]);

/**
 * Returns the software in a binary of the package `id`.
 *
 * @param binary Its bytes, decoded as Latin-1.
 * @throws {Error} If that version has not been reviewed, or the binary contradicts the review.
 */
export function embeddedParts(id: string, binary: string): Component[] {
  const partsIn = REVIEWED.get(id);
  if (partsIn !== undefined) return partsIn(binary);
  throw new Error(`${id} contains compiled code. List its parts in scripts/notices/embedded.ts.`);
}

/** The runtime in a compiled binary. Of its own dependencies, only V8 is listed. */
export function denoRuntime({ deno, v8 }: { deno: string; v8: string }): Component {
  return {
    ...github("denoland/deno", "MIT", "2018-2026 the Deno authors"),
    version: deno,
    purl: `pkg:github/denoland/deno@v${deno}`,
    parts: [{ ...github("v8/v8", "BSD-3-Clause", "2014 the V8 project authors"), version: v8 }],
  };
}
