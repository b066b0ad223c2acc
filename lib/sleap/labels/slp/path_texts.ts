/** Rewrites the video and provenance paths in an `.slp` file in place, and changes nothing else. */

import { Dataset, type File, Group } from "h5wasm/node";
import { z } from "zod";
import { foreignPathOf } from "../../runner/foreign_path.ts";
import { stringAttribute, textsIn } from "./label_texts.ts";
import { withLabelsFile } from "./labels_file.ts";
import { overwriteTexts, type TextPatch } from "./text_patch.ts";

/** The datasets of JSON strings that contain paths. */
const VIDEOS = "videos_json";
const LISTS = [VIDEOS, "provenance_json"];
/** The attribute with a group's JSON, and HDF5's size limit for it. */
const ATTRIBUTE = "json";
const ATTRIBUTE_BYTES_MAX = 64_000;

type Translate = (text: string) => string;

/**
 * Applies `translate` to each path in the file at `path`. Memory use does not depend on the number
 * of predictions.
 *
 * A string cannot grow in HDF5. If a video's path does not fit, only its name is stored: SLEAP
 * finds it next to the labels, or asks for it. Returns the number of such videos.
 *
 * @throws {Error} If the file cannot be read and written, or is not a labels file.
 */
export async function translatePaths(path: string, translate: Translate): Promise<number> {
  const patches: TextPatch[] = [];
  let shortened = 0;
  await withLabelsFile(path, "a", (file) => {
    for (const name of groupsOf(file)) translateAttribute(file.get(name), translate);
    for (const name of LISTS.filter((each) => file.keys().includes(each))) {
      const list = file.get(name);
      if (!(list instanceof Dataset)) continue;
      const { size, vlen, shape } = list.metadata;
      // A fixed-length string can use its column's whole width.
      const isRow = !vlen && shape !== null && shape.length > 0;
      for (const [index, text] of textsIn(list).entries()) {
        const candidates = translations(text, translate);
        const room = isRow ? size : utf8(text).length;
        const translated = candidates.find((candidate) => utf8(candidate).length <= room);
        if (name === VIDEOS && candidates.length > 0 && translated === candidates.at(-1)) {
          shortened++;
        }
        if (translated === undefined) continue;
        if (isRow) {
          list.write_slice([[index, index + 1]], [translated]);
        } else {
          patches.push({ before: utf8(text), after: utf8(translated + spaces(room, translated)) });
        }
      }
    }
  });
  // The other strings are patched in the raw file, padded with spaces, which JSON ignores.
  if (!(await overwriteTexts(path, patches)).includes(0)) return shortened;
  throw new Error(`The video paths in ${path} are not stored as plain text`);
}

/** Returns the groups that may have JSON: the metadata, and the sources of embedded videos. */
function groupsOf(file: File): string[] {
  const videos = file.keys().filter((key) => /^video\d+$/.test(key));
  const sources = videos.flatMap((video) => {
    const group = file.get(video);
    const names = group instanceof Group ? group.keys() : [];
    return names.filter((name) => /^(source|original)_video$/.test(name))
      .map((name) => `${video}/${name}`);
  });
  return [...file.keys().filter((key) => key === "metadata"), ...sources];
}

function translateAttribute(group: ReturnType<File["get"]>, translate: Translate): void {
  if (!(group instanceof Group)) return;
  const text = stringAttribute(group, ATTRIBUTE);
  if (text === undefined) return;
  const translated = translations(text, translate).find((candidate) =>
    utf8(candidate).length <= ATTRIBUTE_BYTES_MAX
  );
  if (translated === undefined) return;
  const { vlen } = group.attrs[ATTRIBUTE]?.metadata ?? {};
  group.delete_attribute(ATTRIBUTE);
  // Keep the string type: Python reads one as `str` and the other as `bytes`.
  group.create_attribute(
    ATTRIBUTE,
    translated,
    [],
    vlen === true ? "S" : `S${utf8(translated).length}`,
  );
}

/** A JSON string literal. */
const LITERAL = /"(?:[^"\\]|\\.)*"/g;
/** A video's top-level `filename`. It repeats the backend's, which is the one that readers use. */
const REPEATED = new RegExp(
  String.raw`^\{\s*"filename"\s*:\s*(?:S|\[(?:\s*S\s*,?)*\])\s*,(?=\s*"backend"\s*:\s*\{)`
    .replaceAll("S", LITERAL.source),
);

/**
 * Returns translations of `json`, longest first: complete, without the repeated `filename`, and
 * with file names only. Returns none if nothing changes.
 */
function translations(json: string, translate: Translate): string[] {
  const whole = eachText(json, translate);
  if (whole === json) return [];
  const names = eachText(json, (text) => {
    const translated = translate(text);
    return translated === text ? text : foreignPathOf(translated).parts.at(-1) ?? translated;
  });
  return [whole, whole.replace(REPEATED, "{"), names.replace(REPEATED, "{")];
}

/** Applies `change` to the strings in `json`, preserving its numbers and whitespace. */
function eachText(json: string, change: Translate): string {
  return json.replace(LITERAL, (literal) => {
    const text = z.string().parse(JSON.parse(literal));
    const changed = change(text);
    return changed === text ? literal : JSON.stringify(changed);
  });
}

function spaces(room: number, text: string): string {
  return " ".repeat(room - utf8(text).length);
}

function utf8(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}
