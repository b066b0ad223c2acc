/** Tests that notices cover a build's inputs, and that unknown terms fail the build. */

import { deepEqual, doesNotMatch, match, throws } from "node:assert/strict";
import { dirname, join } from "node:path";
import { embeddedParts } from "../../scripts/notices/embedded.ts";
import { formatNotices } from "../../scripts/notices/notices.ts";
import { bundledPackages } from "../../scripts/notices/packages.ts";
import { withFolder } from "../support/condition.ts";

const PART = { name: "part", version: "1.0.0", source: "https://example.org/part" };

Deno.test("notices have the files and copyright comments of bundled packages only", () =>
  withFolder(async (folder) => {
    const entry = { integrity: "sha512-x" };
    const files = {
      "deno.lock": { npm: { "@a/b_c@1.0.0_peer@2.0.0": entry, "unused@1.0.0": entry } },
      "a/package.json": { name: "@a/b_c", version: "1.0.0", license: "MIT", repository: "a/b" },
      "a/licence.md": "Its terms",
      "a/NOTICE": "Its credits",
      "a/hooks/package.json": { name: "hooks", version: "0.1.0" },
      "a/hooks/main.js": "// Copyright 2001 Another\n// Their terms\nrun();\n/* A remark */",
    };
    for (const [name, value] of Object.entries(files)) {
      const path = join(folder, name);
      await Deno.mkdir(dirname(path), { recursive: true });
      await Deno.writeTextFile(path, typeof value === "string" ? value : JSON.stringify(value));
    }
    const lock = join(folder, "deno.lock");
    const path = join(folder, "a/hooks/main.js");
    const notices = formatNotices("Our terms", bundledPackages([{ path }], lock));
    match(notices, /^License-Expression: BSD-3-Clause AND MIT\n/);
    match(
      notices,
      /Our terms.*@a\/b_c@1.0.0.*github.com\/a\/b.*Its credits.*Its terms.*Their terms/s,
    );
    doesNotMatch(notices, /unused|A remark/);
    throws(() => bundledPackages([{ path: join(folder, "b.js") }], lock), /in no package/);
    throws(() => bundledPackages([{ path, binary: path }], lock), /contains compiled code/);
    await Deno.writeTextFile(path, "WebAssembly.instantiate(decode(inline));");
    throws(() => bundledPackages([{ path }], lock), /contains compiled code/);
  }));

Deno.test("an unknown licence fails, also in an expression or an embedded part", () => {
  for (
    const license of [
      "",
      "UNLICENSED",
      "SEE LICENSE IN x",
      "GPL-3.0-or-later",
      "(MIT AND SSPL-1.0)",
    ]
  ) {
    const part = { ...PART, license };
    for (const component of [part, { ...PART, name: "outer", license: "Zlib", parts: [part] }]) {
      throws(() => formatNotices("", [component]), /part@1.0.0 has an unknown licence/);
    }
  }
});

Deno.test("a part without a licence file needs a copyright holder, and gets the standard text", () => {
  const part = { ...PART, license: "MIT", files: new Map([["THIRD_PARTY_LICENSES", "Others"]]) };
  throws(() => formatNotices("", [part]), /no licence file/);
  match(formatNotices("", [{ ...part, copyright: "A lab" }]), /\(c\) A lab.*hereby granted/s);
});

Deno.test("the binary decides OpenSSL's version, and which crates need a review", () => {
  const openssl = (binary: string) => {
    const [part] = embeddedParts("@node-datachannel/linux-x64-gnu@0.34.0", binary);
    return [part?.version, part?.license];
  };
  deepEqual(openssl("OpenSSL 3.3.1 4 Jun 2024"), ["3.3.1", "Apache-2.0"]);
  throws(() => openssl(""), /Cannot find the version of openssl/);
  throws(
    () => embeddedParts("@automerge/automerge@3.6.0", "crates.io-19/new-crate-1.0.0-rc.1/src"),
    /new-crate has no known licence/,
  );
});
