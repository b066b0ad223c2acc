/** Plays a prediction: skeletons over the video, with a timeline of its tracks and places to check. */

import type { VNode } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { count } from "../../text/amount.ts";
import { locateAnimals, typicalBuild } from "./animals.ts";
import { useCamera } from "./camera.ts";
import { useFullScreen } from "./full_screen.ts";
import type { PagePredictions, PageQuality } from "./job_model.ts";
import type { PageJob } from "./model.ts";
import { JobLink, JobStateDot, Panel } from "./panel.tsx";
import { FlagList, PlaceSteps } from "./place_steps.tsx";
import { usePlaceTour } from "./place_tour.ts";
import { usePlayback } from "./playback.ts";
import { openingBookmark, usePlayerAddress } from "./player_address.ts";
import { LookControls, PlayControls, ViewControls } from "./player_controls.tsx";
import { handleKey, KeyHelp } from "./player_keys.tsx";
import { usePoses } from "./pose_windows.ts";
import { type Look, PlayerStage } from "./stage.tsx";
import { useTimelineZoom } from "./timeline_zoom.ts";
import { TrackBars } from "./track_bars.tsx";
import { areaCovered, TRAIL_FRAMES, trailsOf } from "./trails.ts";

/** How long the first frame of a place stands still, so that the reader can find its animals. */
const HOLD_MS = 300;
const UNMEASURED = { flags: [], swaps: [], possibleSwaps: null, swapFrames: null } as const;

interface PlayerProps {
  readonly id: string;
  readonly job: PageJob;
  /** Whether these are the worker's predictions, although they were downloaded. */
  readonly isDownloadChanged: boolean;
  readonly predictions: PagePredictions;
  /** The task of the next video, if there is one. */
  readonly next: string;
  readonly quality: Pick<PageQuality, keyof typeof UNMEASURED> | undefined;
}

/** The skeletons are drawn over the video if the browser can play it, and alone otherwise. */
export function PlayerPanel(
  { id, job, isDownloadChanged, predictions, next, quality = UNMEASURED }: PlayerProps,
): VNode {
  const { frames, tracks, windowFrames } = predictions;
  const shown = predictions.crop ?? { ...predictions, left: 0, top: 0 };
  const { width, height } = shown;
  const [start] = useState(() => openingBookmark(predictions));
  const [speed, setSpeed] = useState(1);
  const [look, setLook] = useState<Look>({ hasSkeletons: true, hasNames: true, brightness: 1 });
  const playback = usePlayback(id, predictions, { speed, startFrame: start.frame });
  const { picture, frame, position, isPlaying, cued } = playback;
  const tour = usePlaceTour(quality, { predictions, playback, startKey: start.place });
  const { open } = tour;
  const timeline = useTimelineZoom(predictions, position);
  usePlayerAddress({ frame: position, place: tour.visitedKey }, predictions, isPlaying);

  const trailed = open && [frame - TRAIL_FRAMES, frame] as const;
  const loaded = usePoses(id, predictions, [
    [frame, frame],
    open?.clip,
    trailed,
    [frame, frame + windowFrames],
    timeline.detailed,
    open && tour.next?.clip,
  ]);
  const poses = loaded.windowAt(frame);
  const inFrame = poses?.frames.find((one) => one.frame === frame)?.animals;
  const animals = useMemo(() => locateAnimals(inFrame ?? []), [inFrame]);
  const build = useMemo(
    () => typicalBuild(poses?.frames.flatMap((one) => one.animals) ?? [], width),
    [poses],
  );
  const pixelAspect = picture ? picture.aspect * predictions.height / predictions.width : 1;
  const scene = { width, height, aspect: pixelAspect * width / height, animals, build };
  const recording = {
    left: -shown.left,
    top: -shown.top,
    width: predictions.width,
    height: predictions.height,
  };
  const camera = useCamera(scene);
  const player = useRef<HTMLDivElement>(null);
  const [isFull, setFull] = useFullScreen(player);
  const trackNames = useMemo(
    () => new Map<number | null, string>(tracks.map(({ id, name }) => [id, name])),
    [tracks],
  );

  const concerned = useMemo(
    () => new Set<number | null>(open?.animals.flatMap(({ track }) => track ?? [])),
    [open],
  );
  const trails = trailsOf((trailed && loaded.within(trailed)) ?? [], concerned);
  const clipFrames = useMemo(() => open ? loaded.within(open.clip) : [], [open, loaded]);
  const isClipReady = clipFrames !== undefined && poses !== undefined;
  useLayoutEffect(() => {
    if (clipFrames !== undefined) camera.frameArea(areaCovered(clipFrames, concerned));
  }, [open?.key, clipFrames === undefined]);
  useLayoutEffect(() => {
    if (cued === undefined || !isClipReady) return undefined;
    const timer = setTimeout(playback.roll, HOLD_MS);
    return () => clearTimeout(timer);
  }, [cued, isClipReady]);

  const deck = useRef<HTMLDivElement>(null);
  const toolbar = useRef<HTMLDivElement>(null);
  const focusPicture = () => camera.viewport.current?.focus({ preventScroll: true });
  // In an upright window, the deck may be too tall to show at once.
  const reveal = () => {
    (innerWidth > innerHeight ? deck : camera.viewport).current?.scrollIntoView({
      block: "nearest",
    });
    toolbar.current?.scrollTo(0, 0);
  };
  // The player may appear while the reader is busy with another panel.
  useLayoutEffect(() => {
    if (scrollY > 0 || document.activeElement !== document.body) return;
    focusPicture();
    reveal();
  }, []);
  useLayoutEffect(() => void (cued && reveal()), [cued]);

  const found = poses === undefined ? "loading" : count(inFrame?.length ?? 0, "animal");
  const followedName = trackNames.get(camera.followedTrack ?? null) ?? "an animal";
  const isLost = camera.followed === undefined && poses !== undefined;
  const notes = [
    isDownloadChanged &&
    "The downloaded results were edited or moved. This is the worker's copy, without your edits.",
    playback.problem && `Skeletons only. ${playback.problem}.`,
    loaded.problem && `Cannot load the poses: ${loaded.problem}`,
    ...predictions.notes,
  ];
  useLayoutEffect(() => {
    const onKeyDown = (event: KeyboardEvent) => {
      const focused = event.target instanceof Element ? event.target.closest(".player") : null;
      // A key that is pressed elsewhere on the page goes to its first player.
      if ((focused ?? document.querySelector(".player")) !== player.current) return;
      const isHandled = handleKey(event, {
        playback,
        camera,
        isFull,
        setFull,
        tour,
        timeline,
        toggleSkeletons: () => setLook({ ...look, hasSkeletons: !look.hasSkeletons }),
      });
      if (!isHandled || focused !== null) return;
      focusPicture();
      reveal();
    };
    document.addEventListener("keydown", onKeyDown);
    return () => document.removeEventListener("keydown", onKeyDown);
  });
  // After a click with a pointer, the space bar plays instead of repeating that click.
  const onClick = ({ detail, target }: MouseEvent) => {
    if (detail > 0 && target instanceof Element && target.closest("button, .strip")) focusPicture();
  };
  const tools = (
    <>
      <b class="clip">{job.name}</b>
      {predictions.version && <span class="muted">{predictions.version}</span>}
      <JobStateDot job={job} />
      {next && <JobLink id={next}>Next video</JobLink>}
    </>
  );
  return (
    <Panel id="predictions" title="Predictions" tools={tools}>
      <div ref={player} class={isFull ? "player full" : "player"} onClick={onClick}>
        <div ref={deck} class="deck">
          <PlayerStage
            {...{ scene, recording, trackNames, concerned, trails, look, camera, playback }}
            edges={poses?.edges ?? []}
            label={`Frame ${frame}, ${found}`}
          >
            {camera.followedTrack !== undefined && (
              <p class="following">Following {followedName}{isLost && ", not in this frame"}</p>
            )}
          </PlayerStage>
          <div ref={toolbar} class="toolbar">
            <PlaceSteps {...{ tour, quality, playback }} />
            <PlayControls {...{ playback, frames, speed, setSpeed, focusPicture }} />
            <output class="muted figure" aria-live="off">Frame {frame} of {frames}, {found}</output>
            <ViewControls {...{ camera, isFull, setFull }} />
            <LookControls {...{ look, setLook }} hasTracks={tracks.length > 0} />
            {notes.map((text) => text && <p key={text} class="muted">{text}</p>)}
            <FlagList flags={quality.flags} playback={playback} />
            <KeyHelp />
          </div>
          <TrackBars
            {...{ predictions, animals, concerned, tour, timeline, camera, playback }}
            poses={loaded}
          />
        </div>
      </div>
    </Panel>
  );
}
