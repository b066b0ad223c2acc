/** Draws an owner's next action. Any file may get any name in any folder, and few names make them collide. */

import { existsSync } from "node:fs";
import { posix } from "node:path";
import { below, pick, type Random } from "../../../../lib/base/random.ts";
import { posesIn } from "../study_scene.ts";
import { isSmoothed, type StudyWorld } from "./study_world.ts";

const FOLDERS = [
  "Day1",
  "Day1/predictions",
  "Day2",
  "Day2/predictions",
  "results",
  "vérifié",
  "models/first",
  ".",
];
const VIDEO_NAMES = ["a", "B", "c"];
const POSE_NAMES = [...VIDEO_NAMES.map((name) => `${name}.predictions`), "final", "labels.v001"];

/** `common` keeps to the path that must never need a choice. */
export function drawAction(world: StudyWorld, random: Random, habits: "any" | "common"): string {
  const one = <T>(items: readonly T[]) => pick(items, random);
  const existing = (ending: string) => world.files(ending).map(world.nameOf);
  const freeVideo = `${one(FOLDERS)}/${one(VIDEO_NAMES)}.mp4`;
  const video = one(existing(".mp4"));
  const file = one(existing(".slp"));
  if (video === undefined && file === undefined) return `record ${freeVideo}`;
  if (habits === "common") return drawCommonAction(world, random);
  const folders = FOLDERS.filter((name) => name !== "." && existsSync(world.at(name)));
  const folder = one(folders);
  const target = `${below(3, random) ? one(FOLDERS) : posix.dirname(file ?? ".")}/${
    one(POSE_NAMES)
  }.slp`;
  const elsewhere = posix.normalize(target) === file ? undefined : target;
  const freeFolder = one(
    [...FOLDERS, "Day3", "backup/Day1"].filter((name) =>
      !existsSync(world.at(name)) && !name.startsWith(`${folder}/`)
    ),
  );
  const otherVideo = posix.normalize(freeVideo) === video ? undefined : freeVideo;
  const output = below(2, random) ? `${posix.dirname(video ?? ".")}/predictions` : one(FOLDERS);
  // Nobody proofreads a script's output.
  const editable = file && !isSmoothed(posesIn(world.at(file))) ? file : undefined;
  const choices: [weight: number, ...words: (string | number | undefined)[]][] = [
    [2, "record", freeVideo],
    [5, "track", video, output, below(3, random) && 1],
    [2, "review", folder, one(FOLDERS)],
    [3, "correct", editable],
    [3, "correct", editable, target],
    [1, "add-tail", editable, target],
    [1, "merge", editable, target],
    [1, "smooth", file, below(4, random) ? target : file],
    [5, "export", below(4, random) && existsSync(world.at("models")) ? "." : folder],
    [2, "move", editable, elsewhere],
    [1, "copy", editable, elsewhere],
    [1, "delete", file],
    [2, "move", video, otherVideo],
    [1, "copy", video, otherVideo],
    [1, "delete", video],
    [1, "move", folder, freeFolder],
    [1, "copy", folder, freeFolder],
    [1, "delete", folder],
  ];
  const possible = choices.filter((words) => !words.includes(undefined))
    .flatMap(([weight, ...words]) => Array<string>(weight).fill(words.join(" ")));
  return one(possible) ?? "export";
}

/** Each video is tracked once, and corrected in one file, or saved once under a new name beside it. */
function drawCommonAction(world: StudyWorld, random: Random): string {
  const videos = world.files(".mp4");
  const files = Map.groupBy(world.files(".slp"), (path) => posesIn(path).video);
  const untracked = videos.find((path) => !files.has(world.videoAt(path) ?? ""));
  if (untracked !== undefined) return `track ${world.nameOf(untracked)} Day1/predictions`;
  const own = pick([...files.values()], random) ?? [];
  const edited = own.find((path) => posesIn(path).edits.length > 0);
  const file = world.nameOf(edited ?? pick(own, random) ?? "");
  const target = edited
    ? file
    : `${posix.dirname(file)}/final${files.size}-${below(1e6, random)}.slp`;
  return pick([
    `record Day1/cage${videos.length}.mp4`,
    "review Day1 vérifié",
    `correct ${file}`,
    `correct ${file} ${target}`,
    "export",
  ], random) ?? "export";
}
