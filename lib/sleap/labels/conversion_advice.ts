/** Recognizes the videos and poses that SLEAP cannot read, and gives the commands that convert them. */

import { isAbsolute, parse } from "node:path";
import { videoExtensions, videoPattern } from "../../base/video_type.ts";
import { shellWord } from "../../os/shell_word.ts";

/** sleap-io 0.9.5 chooses its reader by these endings alone. It needs no dot before most. */
const READABLE = new RegExp(`(${videoExtensions("readable")})$`, "i");
/** These only end like a readable name: Motion JPEG is a stream, and `seq` does need its dot. */
const LOOKALIKE = /(\.mjpe?g|(?<!\.)seq)$/i;
const UNTIMED = videoPattern("untimed");
const KNOWN = videoPattern("movie", "foreign");
/** Otherwise FFmpeg repeats and drops frames to get an even rate, and rounds their times to it. */
const KEEP_TIMES = "-fps_mode passthrough -enc_time_base 1/90000";

/** Returns whether sleap-nn has a reader for a video of this name. */
export function isReadableVideo(path: string): boolean {
  return READABLE.test(path) && !LOOKALIKE.test(path);
}

/** Returns the sentence that says how to make a readable video of `path`. */
export function videoConversion(path: string): string {
  const { ext } = parse(path);
  const target = withEnding(path, ".mp4");
  if (/^\.m4v$/i.test(ext)) return `It is an MP4 file, so rename it to ${target}.`;
  // FFmpeg has no reader for the formats of Motmot.
  if (/^\.u?fmf$/i.test(ext)) return "Convert it to MP4 with the software that recorded it.";
  const rest = `-i ${pathWord(path)} ${KEEP_TIMES} -crf 18 -pix_fmt yuv420p ${pathWord(target)}`;
  // FFmpeg would take 25 frames a second for a stream without times, and not say so.
  const rate = "where RATE is the camera's frames per second";
  if (UNTIMED.test(path)) return `Convert it with \`ffmpeg -r RATE ${rest}\`, ${rate}.`;
  if (KNOWN.test(path)) return `Convert it with \`ffmpeg ${rest}\`.`;
  // Unlike `-r`, this option cannot replace the times of a file that has some.
  return `Convert it with \`ffmpeg -framerate RATE ${rest}\`, ${rate}. If FFmpeg rejects ` +
    "-framerate, the file has its own times, so leave that option out.";
}

/** Returns the command that repeats a picture for each dropped frame, so that all keep their times. */
export function gapFillingCommand(path: string): string {
  const target = pathWord(withEnding(path, ".even.mp4"));
  return `ffmpeg -i ${pathWord(path)} -fps_mode cfr -crf 18 -pix_fmt yuv420p ${target}`;
}

/** Returns whether a file that begins with `text` is a table of DeepLabCut. */
export function isDeepLabCutTable(text: string): boolean {
  return /^"?scorer"?,/.test(text);
}

/** Returns the advice for a table of DeepLabCut, without a final period. */
export function deepLabCutConversion(path: string): string {
  const target = withEnding(path, ".slp");
  // sleap-io 0.9.5 turns a table of predictions into an empty file.
  return "If it holds labels, and not predictions, convert it with sleap-io: " +
    `\`sio convert ${pathWord(path)} -o ${pathWord(target)}\``;
}

function withEnding(path: string, ending: string): string {
  return path.slice(0, path.length - parse(path).ext.length) + ending;
}

/** A program would take `-a.wmv` for an option, and FFmpeg takes `12:30.wmv` for a URL. */
function pathWord(path: string): string {
  return shellWord(!isAbsolute(path) && /^-|^[^/\\]{2,}:/.test(path) ? `./${path}` : path);
}
