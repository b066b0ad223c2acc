/**
 * Plays a result frame by frame. With a video, the browser says which frame it presents, and that
 * frame is copied to a canvas, so picture and skeletons agree even if the browser skips frames.
 * Without one, a timer counts the frames.
 */

import type { RefObject } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { fetchAnswer, jobUrl } from "./api.ts";
import { frameStartingAt, seekTime } from "./frame_times.ts";
import type { PagePredictions, PageRange } from "./job_model.ts";
import { clamp } from "./zoom.ts";

/** The pace without a video, in frames a second. */
const TIMER_FPS = 30;
/** The pace of a clip, in frames a second, and at most as a share of the video's own pace. */
const CLIP_FPS = 10;
const CLIP_RATE_MAX = 0.5;
/** Browsers refuse to play more slowly. */
const RATE_MIN = 1 / 16;
/** Containers round a frame's time to a millisecond at most. */
const STAMP_ERROR_MAX_S = 0.002;

/** A video that has loaded. */
interface Picture {
  readonly times: Float64Array;
  /** Width over height on screen, which differs from that in pixels if they are not square. */
  readonly aspect: number;
}

/** The state and controls of a player. */
export interface Playback {
  readonly video: RefObject<HTMLVideoElement | null>;
  readonly canvas: RefObject<HTMLCanvasElement | null>;
  readonly picture: Picture | undefined;
  /** Why there is no picture; empty if there is one, or it is loading. */
  readonly problem: string;
  /** The frame on screen. */
  readonly frame: number;
  /** The frame on screen, or the one that is being loaded. */
  readonly position: number;
  readonly isPlaying: boolean;
  toggle(): void;
  /** Pauses at a frame. */
  seek(frame: number): void;
  /** The clip that waits for `roll`, once its first frame is on screen. */
  readonly cued: PageRange | undefined;
  /** Goes to the start of a clip. */
  cue(clip: PageRange): void;
  /** Plays the cued clip slowly, and pauses at its end. */
  roll(): void;
}

interface Clip {
  readonly range: PageRange;
  readonly state: "cued" | "rolling";
}

/** Plays the predictions of task `id` at `speed` times their normal pace. */
export function usePlayback(
  id: string,
  predictions: PagePredictions,
  { speed, startFrame }: { readonly speed: number; readonly startFrame: number },
): Playback {
  const { frames } = predictions;
  const video = useRef<HTMLVideoElement>(null);
  const canvas = useRef<HTMLCanvasElement>(null);
  const { picture, problem } = usePicture(id, predictions, video);
  const [{ frame, sought }, setPlace] = useState<{ frame: number; sought?: number }>(
    { frame: startFrame },
  );
  const [isPlaying, setPlaying] = useState(false);
  const [clip, setClip] = useState<Clip>();
  const position = sought ?? frame;

  const show = (wanted: number) => {
    const to = Math.max(0, Math.min(Math.round(wanted), frames - 1));
    if (picture !== undefined && video.current !== null && to < picture.times.length) {
      video.current.pause();
      video.current.currentTime = seekTime(picture.times, to);
      return setPlace(({ frame }) => ({ frame, sought: to }));
    }
    paint(canvas.current, null);
    setPlace({ frame: to });
  };

  const stop = () => {
    setPlaying(false);
    setClip(undefined);
  };
  const seek = (to: number) => {
    stop();
    show(to);
  };

  // A deferred effect would undo a seek that is made just as the video loads.
  useLayoutEffect(() => {
    show(position);
    const element = video.current;
    if (picture === undefined || element === null) return undefined;
    const listening = new AbortController();
    const { signal } = listening;
    let request = element.requestVideoFrameCallback(function present(_now, { mediaTime }) {
      const frame = copyFrame(element, canvas.current, { times: picture.times, mediaTime });
      // A frame may arrive from before the latest seek.
      setPlace(({ sought }) =>
        sought === undefined || !element.paused || sought === frame ? { frame } : { frame, sought }
      );
      request = element.requestVideoFrameCallback(present);
    });
    // The first frame may be reported before it can be copied, and a paused video reports no other.
    element.addEventListener("seeked", () => {
      if (!element.paused || element.seeking) return;
      paint(canvas.current, element);
      setPlace(({ frame, sought }) => ({ frame: sought ?? frame }));
    }, { signal });
    element.addEventListener("ended", stop, { signal });
    return () => {
      listening.abort();
      element.cancelVideoFrameCallback(request);
    };
  }, [picture]);

  // A busy browser may have skipped the clip's last frame.
  useLayoutEffect(() => {
    if (clip?.state === "rolling" && frame >= clip.range[1]) seek(clip.range[1]);
  }, [clip, frame]);

  // A deferred effect would let the timer move on from a frame that was just sought.
  useLayoutEffect(() => {
    const element = video.current;
    if (!isPlaying || clip?.state === "cued") return undefined;
    const rateAt = (fps: number) =>
      Math.max(RATE_MIN, speed * (clip ? clamp(CLIP_FPS / fps, RATE_MIN, CLIP_RATE_MAX) : 1));
    if (picture !== undefined && element !== null && position < picture.times.length) {
      element.playbackRate = rateAt(picture.times.length / element.duration);
      // A pause interrupts the request. Other failures also raise the video's error event.
      element.play().catch(({ name }: Error) => name === "AbortError" || stop());
      return () => element.pause();
    }
    const fps = rateAt(TIMER_FPS) * TIMER_FPS;
    const startedAt = performance.now();
    const timer = setInterval(() => {
      const next = position + Math.floor((performance.now() - startedAt) * fps / 1e3);
      setPlace({ frame: Math.min(next, frames - 1) });
      if (next >= frames - 1) setPlaying(false);
    }, 1e3 / TIMER_FPS);
    return () => clearInterval(timer);
  }, [isPlaying, picture, speed, clip]);

  return {
    video,
    canvas,
    picture,
    problem,
    frame,
    position,
    isPlaying,
    seek,
    toggle() {
      const end = Math.min(frames, picture?.times.length ?? frames) - 1;
      if (!isPlaying && clip === undefined && position >= end) show(0);
      setPlaying(!isPlaying);
    },
    cued: clip?.state === "cued" && sought === undefined ? clip.range : undefined,
    cue(range) {
      show(range[0]);
      setClip({ range, state: "cued" });
      setPlaying(true);
    },
    roll: () => setClip((old) => old && { ...old, state: "rolling" }),
  };
}

/** Paints the video's current frame, and returns its number. */
function copyFrame(
  video: HTMLVideoElement,
  canvas: HTMLCanvasElement | null,
  { times, mediaTime }: { readonly times: Float64Array; readonly mediaTime: number },
): number {
  // On a busy device, a playing video may be past the frame that was reported. A snapshot has its own
  // time, in browsers that stamp it with the start of its frame.
  const isMoving = !video.paused && video.readyState >= video.HAVE_CURRENT_DATA;
  const snapshot = isMoving && "VideoFrame" in globalThis ? new VideoFrame(video) : undefined;
  const stampS = (snapshot?.timestamp ?? 0) / 1e6;
  paint(canvas, snapshot ?? video);
  snapshot?.close();
  const stamped = frameStartingAt(times, stampS);
  const isStamped = stampS > 0 && Math.abs(stampS - (times[stamped] ?? 0)) < STAMP_ERROR_MAX_S;
  return isStamped ? stamped : frameStartingAt(times, mediaTime);
}

function paint(canvas: HTMLCanvasElement | null, video: CanvasImageSource | null): void {
  if (canvas === null) return;
  const context = canvas.getContext("2d");
  if (video === null) context?.clearRect(0, 0, canvas.width, canvas.height);
  else context?.drawImage(video, 0, 0, canvas.width, canvas.height);
}

const UNDECODABLE = "This browser cannot decode the video. H.264 in MP4 plays in most browsers";

/** Loads the video and its frame times. */
function usePicture(
  id: string,
  predictions: PagePredictions,
  video: RefObject<HTMLVideoElement | null>,
): Pick<Playback, "picture" | "problem"> {
  const { videoProblem } = predictions;
  const [state, setState] = useState<Picture | string>("");
  useEffect(() => {
    const element = video.current;
    if (videoProblem !== "" || element === null) return undefined;
    const listening = new AbortController();
    const { signal } = listening;
    const load = async () => {
      const answer = await fetchAnswer(jobUrl(id, "/frame-times"), { signal });
      const times = new Float64Array(await answer.arrayBuffer());
      element.addEventListener("loadedmetadata", () => {
        setState(pictureOf(element, times, predictions));
      }, { signal });
      element.addEventListener("error", () => {
        const isLate = element.videoWidth > 0;
        setState(isLate ? "Part of the video cannot be read. Reload to see the rest" : UNDECODABLE);
      }, { signal });
      element.src = jobUrl(id, "/video");
    };
    load().catch(({ message }: Error) => signal.aborted || setState(`No video: ${message}`));
    return () => {
      listening.abort();
      element.removeAttribute("src");
      element.load();
      setState("");
    };
  }, [id, videoProblem]);
  return typeof state === "string"
    ? { picture: undefined, problem: videoProblem || state }
    : { picture: state, problem: "" };
}

/** Returns the picture, or why the video cannot be used. */
function pictureOf(
  { videoWidth, videoHeight }: HTMLVideoElement,
  indexed: Float64Array,
  { width, height, frames }: PagePredictions,
): Picture | string {
  // A browser that cannot decode the picture may still play the sound.
  if (videoWidth === 0) return UNDECODABLE;
  // For pixels that are not square, browsers stretch one side and keep the other.
  if (videoWidth !== width && videoHeight !== height) {
    return `The video has ${videoWidth} × ${videoHeight} pixels, but the predictions are for ${width} × ${height}`;
  }
  // Evenly spaced times would put the skeletons on other pictures once a frame was dropped.
  if (indexed.length === 0) return "The video does not give the times of its frames";
  if (indexed.length < frames) {
    return `The video has ${indexed.length} frames, but the predictions are for ${frames}`;
  }
  return { times: indexed, aspect: videoWidth / videoHeight };
}
