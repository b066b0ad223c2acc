/** Tests the advice for videos and tables that SLEAP cannot read. */

import { match, rejects } from "node:assert/strict";
import { join } from "node:path";
import { readVideoList } from "../../../lib/planning/video_list_file.ts";
import { videoConversion } from "../../../lib/sleap/labels/conversion_advice.ts";
import { inspectPackage } from "../../../lib/sleap/labels/training_package.ts";
import { withFolder } from "../../support/condition.ts";

Deno.test("FFmpeg takes the names in the advice for files", () => {
  match(videoConversion("12:30.wmv"), /-i \.\/12:30\.wmv .* \.\/12:30\.mp4`/);
  match(videoConversion("-a.wmv"), /-i \.\/-a\.wmv /);
  match(
    videoConversion("day 1/a.b.webm"),
    /-i ["']day 1\/a\.b\.webm["'] .* ["']day 1\/a\.b\.mp4["']`/,
  );
});

Deno.test("the advice asks for the rate of a stream, and keeps the times of a container", () => {
  for (const name of ["a.h264", "a.H265", "a.hevc", "a.mjpeg", "a.mjpg"]) {
    match(videoConversion(name), /`ffmpeg -r RATE -i .*`, where RATE is the camera's/);
  }
  for (const name of ["a.wmv", "a.webm", "a.MTS"]) {
    match(videoConversion(name), /`ffmpeg -i \S+ -fps_mode passthrough -enc_time_base 1\/90000 /);
  }
  for (const name of ["a.264", "a.ts", "a"]) {
    match(videoConversion(name), /`ffmpeg -framerate RATE -i .* leave that option out\.$/);
  }
});

Deno.test("a table of DeepLabCut is refused with the command that converts it", () =>
  withFolder(async (folder) => {
    const table = join(folder, "poses.csv");
    await Deno.writeTextFile(table, "scorer,a,a\nbodyparts,nose,nose\ncoords,x,y\n0,1,2\n");
    const advice = /is a table of DeepLabCut.* `sio convert \S*poses\.csv -o \S*poses\.slp`\.$/;
    await rejects(inspectPackage(table), advice);
    await rejects(readVideoList(table, 10, () => {}), advice);
  }));
