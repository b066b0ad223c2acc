/** Tests how the command lines of `sleap-track`, `sleap-train` and `sleap-nn-*` become jobs. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { join, relative } from "node:path";
import { enter, standInName } from "../../lib/cli/dispatch.ts";
import { placeOfResult } from "../../lib/results/result_layout.ts";
import { predictCall } from "../../lib/drop_in/predict_call.ts";
import { sleapTrackCall } from "../../lib/drop_in/sleap_track_call.ts";
import { sleapTrainCall } from "../../lib/drop_in/sleap_train_call.ts";
import { readYaml } from "../../lib/sleap/config/yaml_text.ts";
import { predictionOptionArgs } from "../../lib/sleap/runner/sleap_nn_command.ts";
import { trackingSchema, trainingSchema } from "../../lib/sleap/runner/sleap_nn_job.ts";
import { fakeIo } from "../cli/fake_io.ts";
import { fixture } from "../fixtures/fixture.ts";
import { Scene } from "../planning/labels_scene.ts";
import { configOf, samplePackage } from "../planning/request_scene.ts";
import { withFolder } from "../support/condition.ts";

const OKS = "--features keypoints --scoring_method oks";
const PROFILE = `{
  "data": {
    "labels": { "training_labels": "C:/old.slp", "validation_labels": "C:/old.val.slp" },
    "preprocessing": { "input_scaling": 1.0 }
  },
  "model": { "backbone": { "unet": {} }, "heads": { "centroid": {} } },
  "outputs": {
    "run_name": "231013", "run_name_prefix": "", "runs_folder": "./models",
    "zmq": { "publish_updates": true, "publish_address": "tcp://127.0.0.1:9001" }
  }
}`;

/** Runs `body` in a folder with inputs. `words` splits a line, in which `./` stands for that folder. */
function withInputs(body: (folder: string, words: (line: string) => string[]) => Promise<void>) {
  return withFolder(async (folder) => {
    for (const type of ["bottomup", "single_instance", "multi_class_bottomup"]) {
      await Deno.mkdir(join(folder, type));
      await Deno.writeTextFile(join(folder, type, "best.ckpt"), "weights");
      await Deno.writeTextFile(join(folder, type, "training_config.yaml"), configOf(type));
    }
    await Deno.writeTextFile(join(folder, "clip.mp4"), "video");
    await Deno.writeTextFile(join(folder, "centroid.yaml"), configOf("centroid"));
    const models = JSON.stringify(join(folder, "models"));
    await Deno.writeTextFile(join(folder, "old.json"), PROFILE.replace('"./models"', models));
    await samplePackage(folder);
    await body(
      folder,
      (line) => line.split(" ").map((word) => word.startsWith("./") ? join(folder, word) : word),
    );
  });
}

async function tracked(args: readonly string[], command?: "track" | "predict") {
  const call = await (command ? predictCall(command, args) : sleapTrackCall(args));
  await using job = await call.prepare([]);
  const { outputFolder, layout = [] } = call.place(job);
  return {
    passed: predictionOptionArgs(trackingSchema.parse(job.spec)).join(" "),
    output: join(outputFolder, placeOfResult("predictions.slp", layout)),
    warnings: [
      ...call.warnings ?? [],
      ...job.notes.map(({ text }) => text).filter((note) => note.startsWith("Warning")),
    ],
  };
}

async function trained(args: readonly string[]) {
  const call = await sleapTrainCall(args);
  await using job = await call.prepare([]);
  const spec = trainingSchema.parse(job.spec);
  const { outputFolder, layout = [] } = call.place(job);
  const model = join(outputFolder, placeOfResult(`${spec.run_name}/best.ckpt`, layout), "..");
  return { call, spec, model, videos: job.videos };
}

Deno.test("each program is recognized by its link or its copy on Windows", () => {
  for (const name of ["sleap-track", "sleap-train", "sleap-nn-track", "sleap-nn-train"]) {
    deepEqual([`/bin/${name}`, `C:\\bin\\${name}.EXE`].map(standInName), [[name], [name]]);
  }
  deepEqual(standInName("sleap-convert"), []);
});

Deno.test("sleap-track: options mean what they do in SLEAP 1.6.6", () =>
  withInputs(async (_, words) => {
    const cases: [options: string, passed: string, warning?: RegExp][] = [
      ["--gpu auto --cpu --first-gpu --last-gpu --verbosity rich", ""],
      [
        "--frames 1,-3 -n 2 --batch_size=8 --peak_threshold .4 --no-empty-frames --verbosity json",
        "--batch_size 8 --peak_threshold 0.4 --frames 1-3 --max_instances 2 --no_empty_frames --gui",
      ],
      [
        "--video.dataset box --video.input_format channels_first --dist_penalty_weight 2",
        "--video_dataset box --video_input_format channels_first --dist_penalty_weight 2",
      ],
      [
        "--tracking.tracker flowmaxtracks --tracking.max_tracking 1 --tracking.max_tracks 2 " +
        "--tracking.similarity iou --tracking.match greedy --tracking.img_scale 0.5",
        "--tracking --max_tracks 2 --candidates_method local_queues --features bboxes " +
        "--scoring_method iou --track_matching_method greedy --use_flow --of_img_scale 0.5",
      ],
      [
        "--tracking.tracker simple --tracking.similarity centroids --tracking.track_window 3 " +
        "--tracking.post_connect_single_breaks 1 --tracking.target_instance_count 2",
        "--tracking --tracking_window_size 3 --features centroids --scoring_method euclidean_dist " +
        "--post_connect_single_breaks --tracking_target_instance_count 2",
      ],
      [
        "--tracking.tracker simple --tracking.post_connect_single_breaks 0 --tracking.robust 1 " +
        "--tracking.target_instance_count 0 --tracking.clean_iou_threshold 0",
        `--tracking ${OKS}`,
      ],
      [
        "-n 2 --tracking.tracker simple --tracking.post_connect_single_breaks 1",
        `--tracking --max_instances 2 ${OKS} --tracking_clean_instance_count 2`,
        /^[^\n]*may number the tracks[^\n]*$/,
      ],
      ["--tracking.tracker none", `--tracking ${OKS}`, /none turns tracking on/],
      ["--tracking.tracker x --tracking.similarity centroid", `--tracking ${OKS}`, /means oks/],
      ["--tracking.tracker x --tracking.max_tracks 2", `--tracking ${OKS}`, /max_tracking 1/],
      ["--tracking.tracker x --tracking.robust 0.9", `--tracking ${OKS}`, /robust has no effect/],
      ["--tracking.match greedy", "", /match has no effect without --tracking\.tracker/],
      [
        "--tracking.tracker simple --tracking.of_max_levels 2",
        `--tracking ${OKS} --of_max_levels 2`,
        /--tracking\.of_max_levels has no effect without --tracking\.tracker flow/,
      ],
      ["--only-labeled-frames", "--only_labeled_frames", /--only-labeled-frames has no effect/],
    ];
    for (const [options, wanted, warning = /^$/] of cases) {
      const { passed, warnings } = await tracked(words(`./clip.mp4 -m ./bottomup ${options}`));
      equal(passed, wanted);
      match(warnings.join("\n"), warning);
    }
  }));

Deno.test("sleap-track: poses of one animal or with identities are not tracked", () =>
  withInputs(async (_, words) => {
    for (
      const [model, wanted] of [
        ["single_instance", "--no_empty_frames"],
        ["multi_class_bottomup/training_config.yaml", ""],
      ]
    ) {
      const { passed, warnings } = await tracked(
        words(`./clip.mp4 -m ./${model} --tracking.tracker flow`),
      );
      equal(passed, wanted);
      match(warnings.join(), /--tracking\.tracker has no effect on a/);
    }
  }));

Deno.test("track keeps a model's identities, and predict tracks anew", () =>
  withInputs(async (_, words) => {
    const args = words("-i ./clip.mp4 -m ./multi_class_bottomup -t -n 2 --use_flow");
    const { passed, warnings } = await tracked(args, "track");
    equal(passed, "--max_instances 2");
    deepEqual(warnings, ["Warning: --tracking has no effect on a model that predicts identities."]);
    equal((await tracked(args, "predict")).passed, "--tracking --max_instances 2 --use_flow");
  }));

Deno.test("track warns of its other default for predictions of one body part", () =>
  withFolder(async (folder) => {
    const file = await new Scene(folder).labels("points.slp", { nodes: ["head"] });
    match(String((await predictCall("track", ["-i", file, "-t"])).warnings), /one body part/);
  }));

Deno.test("sleap-track: the output is named after the whole input", () =>
  withInputs(async (folder, words) => {
    for (
      const [line, name] of [
        ["./clip.mp4 -m ./bottomup", "clip.mp4.predictions.slp"],
        ["-m ./bottomup --video.index 0 ./fly.pkg.slp", "fly.pkg.slp.predictions.slp"],
        ["./clip.mp4 -m ./bottomup -o ./out.slp", "out.slp"],
      ] as const
    ) equal(relative(folder, (await tracked(words(line))).output), name);
  }));

Deno.test("sleap-train: options change a YAML configuration", () =>
  withInputs(async (folder, words) => {
    const { spec, model } = await trained(words(
      "./centroid.yaml ./fly.pkg.slp --run_name b --prefix a. --suffix .c --save_viz --gpu 1 " +
        "--base_checkpoint ./bottomup/best.ckpt",
    ));
    equal(relative(".", model), "a.b.c");
    deepEqual(spec.config_files?.map(({ key }) => key), [
      "model_config.pretrained_backbone_weights",
      "model_config.pretrained_head_weights",
    ]);
    match(spec.config_content ?? "", /visualize_preds_during_training: true/);
    await rejects(sleapTrainCall([join(folder, "centroid.yaml")]), /Name the labels/);
  }));

Deno.test("sleap-train: a configuration of SLEAP 1.4 keeps its format and its floats", () =>
  withInputs(async (folder, words) => {
    const { call, spec, model } = await trained(words("./old.json ./fly.pkg.slp --keep_viz"));
    match(relative(folder, model), /^models.\d{6}_\d{6}\.centroid\.n=\d+$/);
    const text = spec.config_content ?? "";
    ok("value" in readYaml(text) && JSON.parse(text).outputs.keep_viz_images, text);
    match(text, /"input_scaling": 1\.0\b/);
    ok(!text.includes("C:/old"), text);
    match(call.warnings?.join() ?? "", /Add --val_labels "C:\/old\.val\.slp".*--run_name "231013"/);
    deepEqual(call.viewer, {});
    const named = await trained(words("./old.json ./fly.pkg.slp --run_name fly --zmq"));
    equal(relative(folder, named.model), join("models", "fly"));
    equal(named.call.viewer.publish_port, 9001);
  }));

Deno.test("sleap-train: --video-paths names folders, or files in them", () =>
  withInputs(async (folder, words) => {
    const video = join(folder, "single_instance", "arena.mp4");
    await Deno.copyFile(fixture("flies.mp4"), video);
    await Deno.copyFile(fixture("windows_path.slp"), join(folder, "bottomup", "labels.slp"));
    for (const found of [join(video, ".."), join(video, "..", "best.ckpt")]) {
      const args = words("./centroid.yaml ./bottomup/labels.slp --video-paths");
      const { videos } = await trained([...args, `${folder},${found}`]);
      deepEqual(videos?.map(({ local }) => local), [[video]]);
    }
  }));

Deno.test("a line that cannot be honoured is refused by name, with SLEAP's exit code", () =>
  withInputs(async (folder, words) => {
    const track = "sleap-track ./clip.mp4 -m ./bottomup";
    const cases = [
      ["sleap-track", 2, /No input was given/],
      ["sleap-track ./clip.mp4", 2, /Add -m MODEL, or --tracking\.tracker/],
      [`${track} other`, 2, /Unexpected argument "other"/],
      [`${track} --open-in-gui`, 2, /"--open-in-gui".*SLEAP_RTC_LOCAL=1/],
      [`${track} --tracking.kf_node_indices 0,1`, 2, /"--tracking\.kf_node_indices"/],
      [`${track} --verbosity none`, 2, /--verbosity takes rich or json/],
      [`${track} -o out.h5`, 2, /--output takes the name of a \.slp file/],
      [`${track} --tracking.track_window 2.5`, 2, /--tracking\.track_window takes an integer/],
      [`${track} --tracking.tracker flow --tracking.match best`, 2, /--tracking\.match takes/],
      [
        `${track} --tracking.tracker flow --tracking.post_connect_single_breaks 1`,
        2,
        /--tracking\.post_connect_single_breaks needs .* --tracking\.target_instance_count N/,
      ],
      [
        "sleap-track ./clip.mp4 -m ./multi_class_bottomup --tracking.tracker simple " +
        "--tracking.clean_instance_count 2",
        2,
        /--tracking\.clean_instance_count with a model that predicts identities/,
      ],
      ["sleap-track ./missing.mp4 -m ./bottomup", 1, /missing\.mp4/],
      ["sleap-train ./centroid.yaml ./missing.slp", 1, /missing\.slp/],
      ["sleap-train ./centroid.yaml ./fly.pkg.slp --tensorboard", 2, /"--tensorboard"/],
      ["sleap-train ./old.json ./fly.pkg.slp --suffix .v2", 2, /--suffix needs a run name/],
      ["sleap-train ./old.json ./fly.pkg.slp --base_checkpoint ./bottomup", 2, /best\.ckpt/],
      ["sleap-nn-train -c centroid -d ./", 2, /names no training labels/],
      ["sleap-nn-track -i ./clip.mp4 --head_ckpt_path x", 2, /"--head_ckpt_path"/],
      ["sleap-nn-track -i ./missing.mp4 -m ./bottomup", 1, /missing\.mp4/],
      ["sleap-nn track -i ./missing.mp4 -m ./bottomup", 3, /missing\.mp4/],
    ] as const;
    for (const [line, code, complaint] of cases) {
      const io = fakeIo({ env: { SLEAP_RTC_HOME: folder } });
      equal(await enter(words(line), io), code, line);
      match(io.errLines.join("\n"), complaint);
    }
  }));

Deno.test("without the real program, help is ours and a local run ends with 127", async () => {
  const io = fakeIo({ env: { SLEAP_RTC_LOCAL: "1" } });
  equal(await enter(["sleap-track", "--help"], io), 0);
  match(io.outLines.join("\n"), /sleap-track VIDEO -m MODEL/);
  equal(await enter(["sleap-nn-train", "-c", "centroid"], io), 127);
  match(io.errLines.join("\n"), /needs the real sleap-nn-train.*sleap\[nn\]==1\.6\.4/);
});
