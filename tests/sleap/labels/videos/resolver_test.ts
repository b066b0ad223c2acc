/** Tests which file a video reference resolves to, on the user's computer and on a worker. */

import { deepEqual, equal, match } from "node:assert/strict";
import { dirname, join, relative } from "node:path";
import { encode } from "fast-png";
import { File, ready } from "h5wasm/node";
import { MountTable } from "../../../../lib/files/mounts/mount_table.ts";
import type { PathMap } from "../../../../lib/protocol/job/mount.ts";
import type { VideoSource } from "../../../../lib/protocol/job/video_source.ts";
import { fingerprintFile } from "../../../../lib/sleap/labels/fingerprint.ts";
import { ForeignLabels } from "../../../../lib/sleap/labels/foreign_labels.ts";
import { uploadName } from "../../../../lib/sleap/labels/transfer_name.ts";
import { findLocalVideos } from "../../../../lib/sleap/labels/videos/local_videos.ts";
import { packedRoutes, type Resolution } from "../../../../lib/sleap/labels/videos/resolver.ts";
import { WorkerVideos } from "../../../../lib/worker/inputs/worker_videos.ts";
import { withFolder } from "../../../support/condition.ts";

/** Writes each file. Its content is its path, or what follows `=`; a number is the width of an image. */
async function layOut(folder: string, files: readonly string[]): Promise<void> {
  for (const [path = "", content = path] of files.map((file) => file.split("="))) {
    await Deno.mkdir(dirname(join(folder, path)), { recursive: true });
    const width = Number(content);
    await Deno.writeFile(
      join(folder, path),
      width
        ? encode({ width, height: 1, data: new Uint8Array(4 * width) })
        : new TextEncoder().encode(content),
    );
  }
}

async function writeProvenance(path: string, provenance: object): Promise<void> {
  await ready;
  const file = new File(path, "w");
  file.create_group("metadata").create_attribute("json", JSON.stringify({ provenance }));
  file.close();
}

/** A guess has a question mark. */
function outcome(folder: string, { match, unconfirmed }: Resolution): string {
  if (unconfirmed.length > 1) return "ambiguous";
  const { paths } = match ?? unconfirmed[0] ?? {};
  const found = paths?.map((path) => relative(folder, path).replaceAll("\\", "/")).join();
  return found === undefined ? "missing" : `${found}${match ? "" : "?"}`;
}

/** The files on disk, and the outcome for each reference in labels that are in the folder `p`. */
const local: [
  what: string,
  files: string[],
  wanted: Record<string, string>,
  given?: { maps?: PathMap[]; openedFrom?: string },
][] = [
  ["the stated path wins", ["far/v.mp4", "p/v.mp4"], { "HERE/far/v.mp4": "far/v.mp4" }],
  ["next to the labels, where SLEAP looks", ["p/v.mp4"], { "C:\\ann\\v.mp4": "p/v.mp4" }],
  ["a relative Windows path", ["p/x", "raw/v.mp4"], { "..\\raw\\v.mp4": "raw/v.mp4" }],
  ["another trial in videos/", ["p/videos/v.mp4"], { "s2/cam/v.mp4": "p/videos/v.mp4?" }],
  ["another session's camera", ["p/cam/v.mp4"], { "/rig/s2/cam/v.mp4": "p/cam/v.mp4?" }],
  ["an archived subfolder", ["p/cam/v.mp4"], { "HERE/p/s2/cam/v.mp4": "p/cam/v.mp4?" }],
  ["a folder further up", ["raw/d1/v.mp4"], { "/old/raw/d1/v.mp4": "raw/d1/v.mp4?" }],
  ["a moved project", ["p/raw/v.mp4"], { "D:/old/p/raw/v.mp4": "p/raw/v.mp4" }],
  ["a renamed project that knows its former place", ["raw/v.mp4", "p/cam/w.mp4", "p/cam/x.mp4"], {
    "D:/old/raw/v.mp4": "raw/v.mp4",
    "D:/old/q/cam/w.mp4": "p/cam/w.mp4",
    "D:/old/s2/cam/x.mp4": "p/cam/x.mp4?",
  }, { openedFrom: "D:\\old\\q\\labels.slp" }],
  ["namesakes in a moved project", ["p/a/v.mp4", "p/b/v.mp4", "p/v.mp4"], {
    "/old/p/a/v.mp4": "p/a/v.mp4",
    "/old/p/b/v.mp4": "p/b/v.mp4",
    "/old/p/v.mp4": "p/v.mp4",
  }],
  ["a missing namesake", ["p/v.mp4"], { "v.mp4": "p/v.mp4", "/gone/v.mp4": "missing" }],
  ["one file for two videos", ["p/v.mp4"], { "/a/v.mp4": "missing", "/b/v.mp4": "missing" }],
  ["two different candidates", ["p/a/v.mp4", "p/v.mp4"], { "/old/a/v.mp4": "ambiguous" }],
  ["two identical candidates", ["p/a/v.mp4=x", "p/v.mp4=x"], { "/old/a/v.mp4": "p/v.mp4" }],
  ["a map settles it", ["p/a/v.mp4", "p/v.mp4"], { "/old/a/v.mp4": "p/v.mp4" }, {
    maps: [{ from: "/old/a/v.mp4", to: "HERE/p/v.mp4" }],
  }],
  ["a map to a worker stops guesses", ["p/v.mp4"], { "/old/v.mp4": "missing" }, {
    maps: [{ from: "/old", to: "lab:" }],
  }],
  ["images in two folders", ["p/a/1.png", "p/b/1.png", "p/1.png"], {
    "/old/p/a/1.png,/old/p/b/1.png": "p/a/1.png,p/b/1.png",
  }],
  ["images next to the labels, where SLEAP does not look", ["p/1.png", "p/2.png"], {
    "/old/a/1.png,/old/a/2.png": "p/1.png,p/2.png?",
  }],
  ["an incomplete sequence", ["p/a/1.png"], { "/old/a/1.png,/old/a/2.png": "missing" }],
  ["decomposed accents", ["p/e\u0301/e\u0302.mp4"], { "\u00e9/\u00ea.mp4": "p/\u00e9/\u00ea.mp4" }],
  ["a bare name further up", ["v.mp4"], { "v.mp4": "missing" }],
  ["a file that is not a video", ["p/id_rsa"], { "HERE/p/id_rsa": "missing" }],
];
for (const [what, files, wanted, { maps = [], openedFrom } = {}] of local) {
  Deno.test(`local videos: ${what}`, () =>
    withFolder(async (given) => {
      const folder = await Deno.realPath(given);
      await layOut(folder, [...files, "p/.keep"]);
      const labelsPath = join(folder, "p", "labels.slp");
      await writeProvenance(labelsPath, { filename: openedFrom });
      const videos = Object.keys(wanted).map((paths) => ({
        files: paths.replace("HERE", folder).split(","),
        labelsPath,
        scope: 0,
        isNeeded: true,
      }));
      const found = await findLocalVideos(videos, {
        maps: maps.map(({ from, to }) => ({ from, to: to.replace("HERE", folder) })),
      });
      deepEqual(found.map((video) => outcome(folder, video).normalize()), Object.values(wanted));
    }));
}

interface WorkerCase {
  readonly files: readonly string[];
  /** Each path in the labels, its outcome, and what the client says. `mine` is its file's content. */
  readonly videos: readonly [string, string, (Partial<VideoSource> & { mine?: string })?][];
  readonly maps?: readonly PathMap[];
  readonly uploads?: readonly string[];
  readonly refusal?: RegExp;
}

const shape = { frames: 1, height: 1, width: 4 };
const onWorker: Record<string, WorkerCase> = {
  "the same content, whatever the folder": {
    files: ["lab/cam/v.mp4=other", "data/v.mp4=mine"],
    videos: [["C:\\s2\\cam\\v.mp4", "data/v.mp4", { mine: "mine" }]],
  },
  "other content of the same size at the same path": {
    files: ["lab/v.mp4=ours"],
    videos: [["HERE/lab/v.mp4", "missing", { mine: "mine" }]],
    refusal: /lab:v\.mp4 differs from your copy/,
  },
  "only the recorded shape": {
    files: ["lab/a/v.png=5", "data/a/v.png=4", "lab/a/w.png=5", "lab/a/x.seq"],
    videos: [
      ["/a/w.png", "missing", { shape }],
      ["/a/v.png", "data/a/v.png?", { shape }],
      ["/a/x.seq", "lab/a/x.seq?", { shape }],
    ],
    refusal: /lab:a\/w\.png has frames of 5x1, but the labels record 1 frames of 4x1/,
  },
  "the end of the path, without a copy to compare": {
    files: ["lab/cam 1/v.png=4"],
    videos: [["D:\\s2\\cam 1\\v.png", "lab/cam 1/v.png?", { shape }]],
    refusal: /may be another recording\. .* --map ['"]D:\\s2\\cam 1\\v\.png=lab:cam 1\/v\.png['"]$/,
  },
  "the stated path": { files: ["lab/v.mp4"], videos: [["HERE/lab/v.mp4", "lab/v.mp4", {}]] },
  "two different candidates": {
    files: ["lab/cam/v.mp4", "data/s2/cam/v.mp4"],
    videos: [["/s2/cam/v.mp4", "ambiguous", {}]],
    refusal: /data:s2\/cam\/v\.mp4 is one of several .*lab:cam\/v\.mp4/,
  },
  "one relative path in labels from two folders": {
    files: ["lab/v.mp4"],
    videos: [["v.mp4", "missing", { scope: 0 }], ["v.mp4", "missing", { scope: 1 }]],
    refusal: /also fits another video/,
  },
  "a file that may be an unread namesake": {
    files: ["lab/cam/v.mp4"],
    videos: [["/s1/cam/v.mp4", "missing", { from: "nowhere" }], ["/s2/cam/v.mp4", "missing", {}]],
    refusal: /"\/s2\/cam\/v\.mp4": lab:cam\/v\.mp4 also fits another video, \/s1/,
  },
  "an unread video": { files: [], videos: [["/a/v.mp4", "missing", { from: "nowhere" }]] },
  "a map before any guess": {
    files: ["lab/fly/v.mp4", "data/other/v.mp4"],
    maps: [{ from: "/ann/fly", to: "data:other" }],
    videos: [["/ann/fly/v.mp4", "data/other/v.mp4", {}]],
  },
  "nothing outside the mounts": {
    files: ["private/v.mp4"],
    maps: [{ from: "/a", to: "lab:../private" }, { from: "/b", to: "lab:" }],
    videos: [["HERE/private/v.mp4", "missing"], ["/a/v.mp4", "missing"], [
      "/b/../private/v.mp4",
      "missing",
    ]],
    refusal: /and 2 more: it searched the mounts lab, data/,
  },
  "an upload with the same name": {
    files: [],
    uploads: ["videos/v.mp4"],
    videos: [["/ann/fly/v.mp4", "missing"]],
    refusal: /it searched the mounts/,
  },
  "an older client's upload is not its namesake": {
    files: [],
    uploads: [uploadName("/a/v.mp4")],
    videos: [["/a/v.mp4", "inputs/videos/6a50dc8584134c7d/v.mp4"], ["/b/v.mp4", "missing"]],
    refusal: /"\/b\/v\.mp4": it searched the mounts/,
  },
};
for (
  const [what, { files, videos, maps = [], uploads = [], refusal }] of Object.entries(onWorker)
) {
  Deno.test(`a worker's videos: ${what}`, () =>
    withFolder(async (given) => {
      const folder = await Deno.realPath(given);
      await layOut(folder, ["lab/.keep", "data/.keep", ...files]);
      const mounts = ["lab", "data"].map((label) => ({ label, path: join(folder, label) }));
      const worker = new WorkerVideos(await MountTable.open(mounts));
      const references = [];
      for (const [index, [path, , said]] of videos.entries()) {
        const files = [path.replace("HERE", folder)];
        await layOut(folder, [`mine=${said?.mine}`]);
        const content = said?.mine === undefined
          ? undefined
          : { fingerprints: [await fingerprintFile(join(folder, "mine"))], bytes: 4 };
        const source: VideoSource | undefined = said &&
          { labels: "labels.slp", index, scope: 0, from: "mount", files, content, ...said };
        references.push({ files, shape: said?.shape, source });
      }
      await using reader = new ForeignLabels();
      const found = await worker.resolve(references, {
        maps,
        learnt: [],
        reader,
        uploads: { folder: join(folder, "inputs"), paths: uploads },
      });
      deepEqual(found.map((video) => outcome(folder, video)), videos.map(([, wanted]) => wanted));
      const refused = await worker.refusal(found);
      if (refusal === undefined) equal(refused, undefined);
      else match(refused?.reason ?? "", refusal);
    }));
}

Deno.test("a packed video on a Windows drive is found under the drive letter that it has", () => {
  const video = { files: ["/ann/fly/v.mp4"], shape: undefined };
  const routes = packedRoutes(video, ["C:\\job\\videos\\v.mp4"]);
  deepEqual(routes.map(({ relocate }) => relocate("/ann/fly/v.mp4")), ["C:/job/videos/v.mp4"]);
});
