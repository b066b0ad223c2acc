/** Draws an owner's next action. Any file may get any name in any folder, and few names make them collide. */

import { existsSync } from "node:fs";
import { posix } from "node:path";
import { below, pick, type Random } from "../../../../lib/base/random.ts";
import { posesIn } from "../study_scene.ts";
import { isArena, isSmoothed, type StudyWorld } from "./study_world.ts";

const INSIDE = [
  "Day1",
  "Day1/predictions",
  "Day2",
  "Day2/predictions",
  "results",
  "vérifié",
  "models/first",
  ".",
];
const OUTSIDE = ["USB/vérifié", "USB/Day1"];
const VIDEO_NAMES = ["a", "B", "c"];
const POSE_NAMES = [...VIDEO_NAMES.map((name) => `${name}.predictions`), "final", "labels.v001"];

/** `common` keeps to the path that must never need a choice, and `disk` also uses an external disk. */
export type Habits = "any" | "common" | "disk";

function placesFor(habits: Habits): readonly string[] {
  return habits === "disk" ? [...INSIDE, ...OUTSIDE] : INSIDE;
}

/** Gets as far as corrections in a folder of copies, which few sequences of free actions would reach. */
export function* drawOpening(world: StudyWorld, random: Random, habits: Habits): Iterable<string> {
  const one = <T>(items: readonly T[]) => pick(items, random);
  const places = placesFor(habits);
  let video = `${one(places)}/${one(VIDEO_NAMES)}.mp4`;
  const results = one(places);
  yield `record ${video}`;
  const isForeign = below(4, random) === 0;
  yield isForeign
    ? `foreign ${video} ${results}/${one(POSE_NAMES)}.slp ${below(2, random)}`
    : `track ${video} ${results}`;
  if (isForeign || below(3, random) === 0) yield "export";
  if (below(4, random) === 0) {
    const renamed = `${posix.dirname(video)}/renamed.mp4`;
    yield `move ${video} ${renamed}`;
    yield `resume ${renamed} . 0`;
    video = renamed;
  }
  for (let round = below(2, random); round < 2; round++) {
    const output = one(habits === "disk" && below(2, random) ? OUTSIDE : places) ?? "";
    yield `review ${results} ${output}`;
    if (below(3, random) === 0) {
      yield `replace ${video} . ${1 - round}`;
      yield `review ${posix.dirname(video)}/predictions ${output}`;
    }
    const copy = one(world.files(".slp", world.at(output)));
    if (copy !== undefined && round === 1) yield `correct ${world.nameOf(copy)}`;
  }
}

export function drawAction(world: StudyWorld, random: Random, habits: Habits): string {
  const places = placesFor(habits);
  const one = <T>(items: readonly T[]) => pick(items, random);
  const existing = (ending: string) => world.files(ending).map(world.nameOf);
  const freeVideo = `${one(places)}/${one(VIDEO_NAMES)}.mp4`;
  const video = one(existing(".mp4"));
  const file = one(existing(".slp"));
  if (habits === "common") return drawCommonAction(world, random);
  if (video === undefined && file === undefined) return `record ${freeVideo}`;
  const folders = places.filter((name) => name !== "." && existsSync(world.at(name)));
  const folder = one(folders);
  const target = `${below(3, random) ? one(places) : posix.dirname(file ?? ".")}/${
    one(POSE_NAMES)
  }.slp`;
  const elsewhere = posix.normalize(target) === file ? undefined : target;
  const freeFolder = one(
    [...places, "Day3", "backup/Day1"].filter((name) =>
      !existsSync(world.at(name)) && !name.startsWith(`${folder}/`)
    ),
  );
  const otherVideo = posix.normalize(freeVideo) === video ? undefined : freeVideo;
  const output = below(2, random) ? `${posix.dirname(video ?? ".")}/predictions` : one(places);
  const poses = file === undefined ? undefined : posesIn(world.at(file));
  // Nobody proofreads a script's output.
  const editable = poses && !isSmoothed(poses) ? file : undefined;
  const exported = below(4, random) && existsSync(world.at("models")) ? "." : folder;
  const [hasDisk, isAway] = ["USB", "AWAY"].map((name) => existsSync(world.at(name)));
  const choices: [weight: number, ...words: (string | number | undefined)[]][] = [
    [2, "record", freeVideo],
    [5, below(3, random) ? "track" : "predict", video, output, below(3, random) && 1],
    [2, "batch", video && posix.dirname(video), output, below(2, random)],
    [1, "watch", video, output],
    [1, "shards", video, output, below(2, random)],
    [2, "resume", video, ".", below(2, random)],
    [2, "replace", video, ".", below(2, random)],
    [3, "foreign", video, target, below(2, random)],
    [1, "stop", video, output],
    [1, "track-arena", video, one(places)],
    [3, "track-poses", editable, below(2, random) ? posix.dirname(file ?? ".") : one(places)],
    [2, "review", folder, one(places)],
    [3, "correct", editable],
    [3, "correct", editable, target],
    [1, "add-tail", poses && isArena(poses) ? undefined : editable, target],
    [1, "merge", editable, target],
    [2, "relink", editable, below(2, random) ? target : file],
    [1, "track-locally", editable, below(3, random) ? target : file],
    [1, "smooth", file, below(4, random) ? target : file],
    [5, "export", exported],
    [2, "export", exported, "without", file],
    [2, "move", editable, elsewhere],
    [2, "gather", editable, one(places)],
    [1, "copy", editable, elsewhere],
    [1, "delete", file],
    [2, "move", video, otherVideo],
    [1, "copy", video, otherVideo],
    [1, "delete", video],
    [1, "move", folder, freeFolder],
    [1, "copy", folder, freeFolder],
    [1, "delete", folder],
    [3, "review", folder, habits === "disk" ? one(OUTSIDE) : undefined],
    [3, world.mayPlug() ? "plug" : hasDisk && !isAway ? "unplug" : undefined],
  ];
  const possible = choices.filter((words) => !words.includes(undefined))
    .flatMap(([weight, ...words]) => Array<string>(weight).fill(words.join(" ")));
  return one(possible) ?? "export";
}

/** Each video is tracked once, and corrected in one file, or saved once under a new name beside it. */
function drawCommonAction(world: StudyWorld, random: Random): string {
  const videos = world.files(".mp4");
  if (videos.length === 0) return "record Day1/cage0.mp4";
  const files = Map.groupBy(world.files(".slp"), (path) => posesIn(path).video);
  const untracked = videos.find((path) => !files.has(world.videoAt(path) ?? ""));
  if (untracked !== undefined) {
    const video = world.nameOf(untracked);
    const ways = [`track ${video}`, `watch ${video}`, `shards ${video}`, "batch Day1"];
    return `${pick(ways, random)} Day1/predictions`;
  }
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
