/** Tests that text files are read in every common encoding, and that others are refused. */

import { equal, rejects } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { readText, readTextStream } from "../../../lib/os/disk/text_file.ts";

const KIND = { what: "video list", bytesMax: 1024, anyEncoding: true };
const read = (bytes: Uint8Array) => readTextStream(ReadableStream.from([bytes]), "a.txt", KIND);

Deno.test("every encoding and line ending gives the same text", async () => {
  const text = "Mäuse 小鼠 🐭.mp4\nb.mp4\n";
  for (const mark of ["", "\ufeff"]) {
    for (const ending of ["\n", "\r\n", "\r"]) {
      const saved = mark + text.replaceAll("\n", ending);
      equal(await read(Buffer.from(saved)), text);
      equal(await read(Buffer.from(saved, "utf16le")), text);
      equal(await read(Buffer.from(saved, "utf16le").swap16()), text);
    }
  }
});

Deno.test("one short name with one letter outside ASCII is read in every encoding", async () => {
  const names = ["ä", "Müller", "café", "Käfig 1.mp4", "año.mp4", "50µm.mp4", "37°C.avi", "Ø.mp4"];
  for (const text of names.flatMap((name) => [name, `${name}\n`])) {
    equal(await read(Buffer.from(text)), text);
    equal(await read(Buffer.from(text, "latin1")), text);
    equal(await read(Buffer.from(`\ufeff${text}`, "utf16le")), text);
  }
  equal(await read(Uint8Array.of(0x93, 0x80, 0x96, 0x8a, 0x94)), "“€–Š”");
});

Deno.test("one umlaut at the end of a long list decides its encoding", async () => {
  const text = `${"a.mp4\n".repeat(150)}ä.mp4`;
  equal(await read(Buffer.from(text)), text);
  equal(await read(Buffer.from(text, "latin1")), text);
});

Deno.test("a file that a program writes is UTF-8, even if one byte is damaged", async () => {
  const bytes = Buffer.concat([Buffer.from("Mäuse\r\n"), Uint8Array.of(0xff)]);
  const kind = { what: "training log", bytesMax: 1024 };
  equal(await readTextStream([bytes], "a.csv", kind), "Mäuse\n\ufffd");
});

Deno.test("binary data and an endless stream are refused", async () => {
  await rejects(read(Buffer.from("\0\0\0 ftypisom")), /a.txt is not plain text/);
  const endless = new ReadableStream({ pull: (stream) => stream.enqueue(Buffer.from("a\n")) });
  await rejects(readTextStream(endless, "a.txt", KIND), /limit of 1 KiB/);
});

Deno.test("a file is read up to the limit, and a wrong path is explained", async () => {
  const folder = await Deno.makeTempDir();
  const path = join(folder, "a.txt");
  try {
    await rejects(readText(path, KIND), { isMissing: true, message: /does not exist/ });
    await rejects(readText(folder, KIND), /is a folder/);
    await Deno.writeTextFile(path, "a".repeat(1024));
    equal(await readText(path, KIND), "a".repeat(1024));
    await Deno.truncate(path, 1025);
    await rejects(readText(path, KIND), /larger than the limit/);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
