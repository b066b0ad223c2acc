/** Tests the copies that `review --swaps` writes. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { KnownPredictions } from "../../../lib/client/local/known_predictions.ts";
import { reviewSwaps } from "../../../lib/client/review/swap_review.ts";
import { readVideos } from "../../../lib/sleap/labels/slp/video_list.ts";
import type { PossibleSwap, VideoQuality } from "../../../lib/sleap/quality/video_quality.ts";
import { provenancePathOf } from "../../../lib/sleap/runner/result_files.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sleapPython } from "../../support/sleap_python.ts";
import { edit, Laptop, posesIn, savePoses, videoNamed, write } from "../study/study_scene.ts";

function row(predictions: string, possibleSwaps?: PossibleSwap[]): VideoQuality {
  const rest = { figures: undefined, unmeasured: undefined, severity: 0, flags: [], videoIndex: 0 };
  return {
    video: "a.mp4",
    taskId: undefined,
    predictions,
    ...rest,
    ...possibleSwaps && { possibleSwaps },
  };
}

function review(output: string, ...rows: VideoQuality[]) {
  return withFolder((home) =>
    reviewSwaps(
      "job-1",
      { output, frames: 3 },
      () => Promise.resolve(rows),
      new KnownPredictions(home),
    )
  );
}

Deno.test("a growing study gets one copy of each video, and none is replaced", () =>
  withFolder(async (folder) => {
    const output = join(folder, "proofread");
    const source = (day: string) => join(folder, day, "predictions/a.predictions.slp");
    for (const day of ["study/day1", "study/day2", "other"]) {
      const video = basename(day);
      const path = write(join(folder, `videos/${video}.mp4`), videoNamed(video));
      savePoses(source(day), { video, edits: [], path });
    }
    const copied = async (...days: string[]) =>
      (await review(output, ...days.map((day) => row(source(day), [])))).copies
        ?.map(({ file, kept }) => [dirname(relative(output, file)), kept]);
    deepEqual(await copied("study/day1"), [[".", false]]);
    edit(join(output, "a.predictions.slp"), [1]);
    deepEqual(await copied("study/day1", "study/day2"), [[".", true], ["day2", false]]);
    deepEqual(await copied("other"), [["other", false]]);
    await Deno.rename(join(folder, "study"), join(folder, "moved"));
    deepEqual(await copied("moved/day1", "moved/day2"), [[".", true], ["day2", true]]);
    deepEqual(posesIn(join(output, "a.predictions.slp")).edits, [1]);
  }));

Deno.test("a review of swaps refuses what it cannot do, and names what it leaves out", () =>
  withFolder(async (folder) => {
    const output = join(folder, "out");
    const damaged = join(folder, "damaged.slp");
    await Deno.writeTextFile(damaged, "text");
    await Deno.copyFile(fixture("predictions.slp"), join(folder, "good.slp"));
    write(join(folder, "videos/arena.mp4"), videoNamed("arena"));
    const rows = [row(join(folder, "good.slp"), []), row(damaged, [])];
    await rejects(review(output, row(damaged)), /not searched/);
    await rejects(review(`${output}.slp`, ...rows), /2 predictions files.* folder/);
    await rejects(review(damaged, ...rows), /already exists/);
    await rejects(review(folder, ...rows), /contains the predictions themselves/);
    await rejects(review(join(damaged, "out"), ...rows), /Cannot write/);
    deepEqual(readdirSync(folder).sort(), ["damaged.slp", "good.slp", "videos"]);
    const { copies, warnings } = await review(output, ...rows);
    equal(copies?.length, 1);
    match(warnings.join(), /Left out .*damaged\.slp: .*damaged\.slp is damaged/);
  }));

Deno.test("a video with dropped frames gets no copy, because SLEAP would show other pictures", () =>
  withFolder(async (folder) => {
    const predictions = join(folder, "a.slp");
    await Deno.copyFile(fixture("predictions.slp"), predictions);
    await Deno.mkdir(join(folder, "videos"));
    await Deno.copyFile(fixture("dropped.mp4"), join(folder, "videos/arena.mp4"));
    const output = join(folder, "copy.slp");
    await rejects(review(output, row(predictions, [])), /lacks some frames.*`ffmpeg -i /);
    await rejects(review(output, { ...row(predictions, []), video: "poses.slp" }), /lacks some/);
    deepEqual(readdirSync(folder).sort(), ["a.slp", "videos"]);
  }));

Deno.test("a copy follows a moved video, but not to another recording with its name", () =>
  withFolder(async (folder) => {
    const at = (path: string) => join(folder, path);
    const videoPath = at("old/day1/a.mp4");
    const predictions = await new Laptop(at("home")).track(at("new/tracked/a"), "a", { videoPath });
    await Deno.remove(at("old"), { recursive: true });
    const linked = async (output: string) => {
      const { copies = [] } = await review(at(output), row(predictions, []));
      return (await readVideos(copies[0]?.file ?? ""))[0]?.files;
    };
    write(at("new/day1/a.mp4"), videoNamed("b"));
    await rejects(linked("other"), /old.day1.a\.mp4 is not here/);
    const video = write(at("new/day1/a.mp4"), videoNamed("a"));
    deepEqual(await linked("same"), [video]);
    await Deno.remove(at("same"), { recursive: true });
    await Deno.remove(provenancePathOf(predictions));
    deepEqual(await linked("unknown"), [videoPath]);
  }));

Deno.test("an absent video gets a copy only if its saved times are even", () =>
  withFolder(async (folder) => {
    const at = (path: string) => join(folder, "study", path);
    const laptop = new Laptop(join(folder, "home"));
    const track = (name: string, content = videoNamed(name)) =>
      laptop.track(at(`tracked/${name}`), name, { videoPath: at(`videos/${name}.mp4`), content });
    const even = await track("even");
    const dropped = await track("dropped", Deno.readFileSync(fixture("dropped.mp4")));
    await laptop.tables(at("."));
    const unread = await track("unread");
    await Deno.remove(at("videos"), { recursive: true });
    const rows = [even, dropped, unread].map((file) => row(file, []));
    const { copies = [], warnings } = await review(at("proofread"), ...rows);
    deepEqual(copies.map(({ predictions }) => predictions), [even]);
    match(warnings.join(), /dropped\.mp4 is not here.*unread\.mp4 is not here.*Restore it/);
  }));

Deno.test("poses that were only tracked get a copy without their video", () =>
  withFolder(async (folder) => {
    const poses = { video: "a", edits: [], path: join(folder, "elsewhere/a.mp4") };
    const input = savePoses(join(folder, "poses/a.slp"), poses);
    const laptop = new Laptop(join(folder, "home"));
    const tracked = await laptop.trackPoses(join(folder, "tracked/a"), input, 3);
    const { copies = [] } = await review(join(folder, "proofread"), row(tracked, []));
    deepEqual(copies.map(({ predictions }) => predictions), [tracked]);
  }));

Deno.test("a video whose frame times cannot be read gets no copy", () =>
  withFolder(async (folder) => {
    const predictions = write(join(folder, "a.slp"), Deno.readFileSync(fixture("predictions.slp")));
    const video = readFileSync(fixture("dropped.mp4"));
    video.write("free", video.indexOf("stts"));
    write(join(folder, "videos/arena.mp4"), video);
    await rejects(
      review(join(folder, "copy.slp"), row(predictions, [])),
      /no readable frame times.*`ffmpeg -i /,
    );
  }));

/** Writes the layouts of today's sleap-io, of older ones with and without suggestions, and of HDF5 2. */
const WRITE = `
import os, shutil, sys, h5py, numpy as np, sleap_io as sio
labels = sio.load_slp(sys.argv[1], open_videos=False)
os.chdir(sys.argv[2])
shutil.copyfile(sys.argv[3], "día.mp4")
labels.video.filename = labels.video.backend_metadata["filename"] = "día.mp4"
labels.suggestions = [sio.SuggestionFrame(labels.video, at, {"group": 4}) for at in (9, 2)]
labels.save("a.slp")
for name, version in [("b", "earliest"), ("c", "v108"), ("d", "v110")]:
    labels.provenance["inference_start_timestamp"] = name
    labels.save("draft.h5", format="slp")
    with h5py.File("draft.h5") as source, h5py.File(name + ".slp", "w", libver=(version, "v110")) as file:
        for key in set(source) - {"suggestions_json"}:
            source.copy(key, file)
        file["suggestions_json"] = [] if name == "b" else source["suggestions_json"][:].astype("S")
        file.attrs.update(lab="ours", number=3, checked=True)
`;
const COMPARE = `
import os, sys, h5py, sleap_io as sio
def contents(path):
    with h5py.File(path, "a") as file:
        tables = [file[key][:].tobytes() for key in ("frames", "instances", "pred_points")]
        return sorted(file), dict(file.attrs), dict(file["metadata"].attrs), tables
for source, copy in zip(sys.argv[1::2], sys.argv[2::2]):
    assert contents(source) == contents(copy), copy
    labels = sio.load_slp(copy, open_videos=False)
    assert os.path.isabs(labels.video.filename) and os.path.exists(labels.video.filename)
    print(*(f"{one.frame_idx}:{one.metadata['group']}" for one in labels.suggestions))
`;

Deno.test({
  name: "a copy is whole, finds its video, and suggests the likeliest places in order of time",
  ignore: lacks("sleap-io"),
  fn: () =>
    withFolder(async (folder) => {
      await sleapPython(WRITE, fixture("predictions.slp"), folder, fixture("flies.mp4"));
      const ranked = [80, 80, 9, 40, 20].map((frame, at): PossibleSwap => (
        { kind: "contact", range: [frame - 2, frame + 2], frame, rank: at + 1 }
      )).toReversed();
      const unranked: PossibleSwap[] = [{ kind: "crossing", range: [50, 53] }];
      const rows = [..."abcd"].map((name) =>
        row(join(folder, `${name}.slp`), name === "d" ? unranked : ranked)
      );
      const { copies = [], warnings } = await review(join(folder, "out"), ...rows);
      deepEqual(warnings, []);
      const again = await review(
        join(folder, "again.slp"),
        row(join(folder, "out/b.slp"), unranked),
      );
      const pairs = copies.concat(again.copies ?? []).flatMap((one) => [one.predictions, one.file]);
      deepEqual((await sleapPython(COMPARE, ...pairs)).split("\n"), [
        "2:4 9:4 40:0 80:0",
        "9:0 40:0 80:0",
        "2:4 9:4 40:0 80:0",
        "2:4 9:4 53:0",
        "9:0 40:0 53:0 80:0",
      ]);
    }),
});
