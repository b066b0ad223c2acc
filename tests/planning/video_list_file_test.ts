/** Tests lists of videos that were saved from a spreadsheet, with other rows around the videos. */

import { deepEqual, rejects } from "node:assert/strict";
import { basename, join } from "node:path";
import { readVideoList } from "../../lib/planning/video_list_file.ts";
import { withFolder } from "../support/condition.ts";

const ROWS = "trial1.mp4,1\ntrial2.mp4,2";
const PATHS = "trial1.mp4\ntrial2.mp4";

function read(text: string, listName = "list.csv"): Promise<[files: string[], skipped: string]> {
  return withFolder(async (folder) => {
    for (const name of ["trial1.mp4", "trial2.mp4", "#11_maze.mp4"]) {
      await Deno.writeTextFile(join(folder, name), "");
    }
    await Deno.mkdir(join(folder, "videos"));
    const list = join(folder, listName);
    const notes = new Array<string>();
    await Deno.writeTextFile(list, text);
    const files = await readVideoList(list, 100, (note) => notes.push(note));
    return [files.map((file) => basename(file)), notes.join().replace(/.*list\.\w+: /, "")];
  });
}

Deno.test("titles, notes, second headers and totals are skipped and named", async () => {
  for (
    const [text, skipped] of [
      [`video,day\n${ROWS}`, ""],
      [`Study 1\nAnn\n\nvideo,day\n${ROWS}\nTotal,3`, '"Study 1", "Ann", "Total"'],
      [
        `Study\nExported 1/2/2024\nvideos\n${PATHS}\n2 videos`,
        '"Study", "Exported 1/2/2024", "2 videos"',
      ],
      [`video,day\nDatei,Tag\n${ROWS}`, '"Datei"'],
      [`video\n(path)\n${PATHS}\nNote: all dark`, '"(path)", "Note: all dark"'],
      [`Mice, dark\nvideo;day\n${ROWS.replaceAll(",", ";")}`, '"Mice, dark"'],
      [`Mice; dark\nvideo,day\n${ROWS}`, '"Mice; dark"'],
      ["Study\nday,video\n1,trial1.mp4\n2,trial2.mp4\nTotal,2", '"Study", "Total"'],
      [`Datum/Datei\n${PATHS}`, '"Datum/Datei"'],
      [`raw.file\n${PATHS}`, '"raw.file"'],
      [`Trial9\nvideo\n${PATHS}`, '"Trial9"'],
    ] as const
  ) deepEqual(await read(text), [["trial1.mp4", "trial2.mp4"], skipped], text);
});

Deno.test("a failed formula is named, unlike a comment", async () => {
  const videos = ["trial1.mp4", "trial2.mp4"];
  for (const error of ["#N/A", "#REF!", "#DIV/0!", "#NAME?", "#NV", "#¡VALOR!", "#Н/Д"]) {
    for (const list of ["list.csv", "list.txt"]) {
      for (
        const text of [`${error}\n${PATHS}`, `trial1.mp4\n# DARK\n${error}\n#M3.MP4\ntrial2.mp4`]
      ) {
        deepEqual(await read(text, list), [videos, `"${error}"`], text);
      }
    }
  }
  deepEqual(await read("mouse,video\nM0,#N/A\nM1,trial1.mp4\n#N/A,trial2.mp4"), [videos, '"M0"']);
});

Deno.test("no row is a silent comment among videos whose names start with #", async () => {
  for (const list of ["list.csv", "list.txt"]) {
    for (const text of ["#11_maze.mp4\n#12_maze.mp4", "#12_maze.mp4\n./#11_maze.mp4\ntrial1.mp4"]) {
      await rejects(read(text, list), /"#12_maze\.mp4".* exist/, text);
    }
    for (const row of ["#12_maze", "##12_maze.mp4", "# #12_maze.mp4", "#trial2.mp4", "# dark"]) {
      deepEqual(await read(`#11_maze.mp4\n${row}`, list), [["#11_maze.mp4"], `"${row}"`], row);
    }
  }
});

Deno.test("a row that could name a missing video is refused, wherever it is", async () => {
  for (
    const name of [
      "trial3",
      "trial3.mp4",
      "trial3.mp",
      "day2/",
      "resident",
      "old mouse",
      "total_dark",
      "a.mp4 (redo)",
      "17",
    ]
  ) {
    for (
      const text of [
        `Study\nvideo,day\n${name},3\n${ROWS}`,
        `video,day\n${ROWS}\n${name},3\nTotal,6`,
        `video\n${name}\n${PATHS}`,
        `video\n${PATHS}\n${name}`,
        `trial1.mp4\n${name}\ntrial2.mp4`,
      ]
    ) await rejects(read(text), (error) => String(error).includes(`"${name}"`), text);
  }
});

Deno.test("a missing video in the first row is not taken for a header", async () => {
  for (const name of ["trial0", "trial0.np4", "resident.mp", "b.wmv", "day2/", "a.mp4 (redo)"]) {
    for (const text of [`${name}\n${PATHS}`, `${name},0\n${ROWS}`]) {
      await rejects(read(text), (error) => String(error).includes(`"${name}"`), text);
    }
  }
});
