/** Serves the routes under `/api`. The server has already checked the token and the origin. */

import { createReadStream } from "node:fs";
import { Hono } from "hono";
import { HTTPException } from "hono/http-exception";
import { getMimeType } from "hono/utils/mime";
import type { PublicModel } from "../api/contract.ts";
import type { Room } from "../api/room.ts";
import { errorMessage } from "../base/error_message.ts";
import { Failure } from "../base/failure.ts";
import { isJobId, type JobId } from "../base/id.ts";
import { count, formatPixels } from "../text/amount.ts";
import { UsageError } from "../base/usage_error.ts";
import { unlessMissing } from "../os/folder_content.ts";
import { previewIdSchema } from "../protocol/job/live_folder.ts";
import { jobOfRunId } from "../protocol/job/run.ts";
import { cleanText } from "../text/terminal_text.ts";
import { unmatchedPartsWarnings, validationText } from "../sleap/labels/core/metrics_overview.ts";
import { LabelsRefused } from "../sleap/labels/slp/refusal.ts";
import { readFrameTimes } from "../sleap/labels/videos/frame_timeline.ts";
import { archiveDownload, archiveOutline, fileDownload } from "./browser_download.ts";
import { performAction } from "./job_actions.ts";
import { deliveringTasks, pageDetailOf } from "./job_detail.ts";
import { type FoundJob, JobSource } from "./job_source.ts";
import { LogTails } from "./log_tails.ts";
import {
  PAGE_ACTIONS,
  type PageDetail,
  type PageResults,
  type ResultSource,
} from "./page/job_model.ts";
import type { PageTrainedModel } from "./page/model.ts";
import { QualityTables } from "./quality_tables.ts";
import { RemoteJobs } from "./remote_jobs.ts";
import { type CachedResults, ResultCache } from "./result_cache.ts";
import type { RoomFeed } from "./room_feed.ts";
import type { ShownStudy } from "./shown_study.ts";

/** What the readers of a dashboard may do. */
export interface RouteOptions {
  /** Whether they may stop, cancel and rerun jobs, and download their results. */
  readonly mayAct: boolean;
}

/** The job pages of one dashboard. */
export class JobRoutes implements AsyncDisposable {
  readonly #room: Room;
  readonly #feed: RoomFeed;
  readonly #options: RouteOptions;
  readonly #jobs: JobSource;
  readonly #logs: LogTails;
  readonly #remote: RemoteJobs;
  readonly #results: ResultCache;
  readonly #quality: QualityTables;
  /** The action in progress on each job. */
  readonly #actions = new Map<JobId, Promise<unknown>>();
  readonly #app = new Hono();

  constructor(room: Room, feed: RoomFeed, options: RouteOptions) {
    this.#room = room;
    this.#feed = feed;
    this.#options = options;
    this.#remote = new RemoteJobs(room);
    this.#jobs = new JobSource(room);
    this.#results = new ResultCache(this.#jobs, this.#remote);
    this.#quality = new QualityTables(room, this.#jobs);
    const sources = { jobs: this.#jobs, remote: this.#remote };
    this.#logs = new LogTails(this.#jobs.log);
    this.#app.get("/api/models", async (c) => c.json(await this.#models()));
    this.#app.basePath("/api/jobs/:id")
      .get("/", async (c) => c.json(await this.#detail(parseJobId(c.req.param("id")))))
      .get("/log", async (c) => {
        const id = parseJobId(c.req.param("id"));
        if (!(await this.#detail(id)).mayReadLog) throw refusal(403, "This job is not yours");
        return c.json(this.#logs.read(id, c.req.query("after") ?? ""));
      })
      .get(
        "/results",
        async (c) => c.json(await this.#pageResults(parseJobId(c.req.param("id")))),
      )
      .get("/quality", async (c) => {
        const id = parseJobId(c.req.param("id"));
        const detail = await this.#detail(id);
        if (isBatch(detail)) return c.json(await this.#quality.studyRows(id));
        if (detail.qualityVersion !== "") return c.json(await this.#quality.rows(id));
        throw refusal(403, "This job is not a prediction of yours that has results");
      })
      .get("/previews", async (c) => {
        return c.json(await this.#remote.previews(await this.#ownTraining(c.req.param("id"))));
      })
      .get("/previews/:model/:split/:epoch", async (c) => {
        const id = await this.#ownTraining(c.req.param("id"));
        const { model, split, epoch } = c.req.param();
        const { data } = previewIdSchema
          .safeParse({ model: Number(model), split, epoch: Number(epoch) });
        const png = data && await this.#remote.preview(id, data);
        if (png === undefined) throw refusal(404, "No such preview");
        return c.body(new Uint8Array(png), 200, { "content-type": "image/png" });
      })
      .get("/images/:number{[0-9]+}", async ({ req }) => {
        const { images } = await this.#cached(req.param("id"));
        return await fileResponse(required(images[Number(req.param("number"))]), null);
      })
      .get("/video", async ({ req }) => {
        const { video } = await this.#cached(req.param("id"));
        return await fileResponse(required(video), req.header("range") ?? null);
      })
      .get("/frame-times", async ({ req }) => {
        const { video } = await this.#cached(req.param("id"));
        return new Response(await readFrameTimes(required(video)));
      })
      .get("/poses/:number{[0-9]+}", async (c) => {
        const results = await this.#cached(c.req.param("id"));
        return c.json(required(await this.#results.poses(results, Number(c.req.param("number")))));
      })
      .get("/files/:number{[0-9]+}", async ({ req }) => {
        const id = await this.#savable(req.param("id"));
        const file = (await this.#cached(id)).offered[Number(req.param("number"))];
        return await fileDownload(id, required(file), sources);
      })
      .get("/archive", async ({ req }) => {
        const id = await this.#savable(req.param("id"));
        return await archiveDownload(await this.#find(id), await this.#archivedStudy(id), sources);
      })
      .get("/archive/outline", async (c) => {
        const id = await this.#savable(c.req.param("id"));
        const study = await this.#archivedStudy(id);
        return c.json(await archiveOutline(await this.#find(id), study, sources));
      })
      .post(
        "/:action",
        async (c) => c.json(await this.#act(parseJobId(c.req.param("id")), c.req.param("action"))),
      );
    this.#app
      .onError((error, c) => {
        const isExpected = error instanceof Failure || error instanceof UsageError ||
          error instanceof LabelsRefused;
        const status = error instanceof HTTPException ? error.status : isExpected ? 409 : 500;
        if (status === 500) {
          room.options.log.write("warning", `${c.req.path}: ${errorMessage(error)}`);
        }
        return c.text(cleanText(errorMessage(error)), status);
      });
  }

  async answer(request: Request): Promise<Response> {
    return await this.#app.fetch(request);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#logs[Symbol.asyncDispose]();
    await this.#remote[Symbol.asyncDispose]();
    await this.#results[Symbol.asyncDispose]();
    await Promise.allSettled(this.#actions.values());
  }

  /** An outage of the room is an expected answer, which the page shows above its last list. */
  async #models(): Promise<PageTrainedModel[] | string> {
    await this.#feed.current();
    try {
      return pageTrainedModelsOf(await this.#room.models());
    } catch (error) {
      if (error instanceof Failure) return cleanText(error.message);
      throw error;
    }
  }

  async #find(id: JobId): Promise<FoundJob> {
    await this.#feed.current();
    const found = await this.#jobs.find(id);
    if (found !== undefined) return found;
    throw refusal(404, `${id} is not in this room, or is another person's finished job`);
  }

  async #detail(id: JobId): Promise<PageDetail> {
    const found = await this.#find(id);
    this.#feed.watch(found);
    const downloads = new Map<JobId, string>();
    for (const { jobId, isOurs } of deliveringTasks(found)) {
      const taskId = jobOfRunId(jobId);
      if (isOurs) downloads.set(taskId, await this.#jobs.downloadMark(taskId));
    }
    return pageDetailOf(found, {
      room: await this.#feed.current(),
      description: found.description,
      downloads,
      mayReadAllLogs: found.mayReadAllLogs,
      mayAct: this.#options.mayAct,
      nowMs: Date.now(),
    });
  }

  /** A job of several tasks has no results or previews under its own ID. */
  async #source(id: JobId): Promise<ResultSource | undefined> {
    return (await this.#detail(id)).sources.find(({ taskId }) => taskId === id);
  }

  /** The worker checks this too. */
  async #ownTraining(text: string | undefined): Promise<JobId> {
    const id = parseJobId(text);
    if ((await this.#source(id))?.hasPreviews) return id;
    throw refusal(403, "This job is not a training of yours that has started");
  }

  async #savable(text: string | undefined): Promise<JobId> {
    const id = parseJobId(text);
    if ((await this.#detail(id)).maySave) return id;
    throw refusal(403, `This dashboard has no results of ${id} that you may download`);
  }

  async #archivedStudy(id: JobId): Promise<ShownStudy> {
    return isBatch(await this.#detail(id)) ? await this.#quality.study(id) : { rows: [] };
  }

  async #pageResults(id: JobId): Promise<PageResults | null> {
    const source = await this.#source(id);
    try {
      return (await this.#load(source, id))?.page ?? null;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      if (source?.download !== "") return null;
      const problems = [cleanText(`Cannot read the results from a worker: ${error.message}`)];
      return {
        folder: "",
        files: [],
        fileWarnings: [],
        problems,
        trainings: [],
        predictions: null,
      };
    }
  }

  /** All results enter the cache here. Only this person's tasks have a download or remote results. */
  async #load(source: ResultSource | undefined, id: JobId): Promise<CachedResults | undefined> {
    if (source === undefined || (source.download === "" && !source.hasRemoteResults)) {
      return undefined;
    }
    return await this.#results.load(id, source.hasRemoteResults);
  }

  async #cached(text: string | undefined): Promise<CachedResults> {
    const id = parseJobId(text);
    return required(await this.#results.get(id) ?? await this.#load(await this.#source(id), id));
  }

  async #act(id: JobId, name: string): Promise<unknown> {
    const action = PAGE_ACTIONS.find((one) => one === name);
    if (action === undefined) throw refusal(404, "No such action");
    if (!this.#options.mayAct) throw refusal(403, "This dashboard is read-only");
    if (!(await this.#detail(id)).actions.includes(action)) {
      throw refusal(
        403,
        `Cannot ${action} ${id}: it is not yours, or its state does not allow that`,
      );
    }
    if (this.#actions.has(id)) throw refusal(409, `Another action on ${id} is still in progress`);
    const acting = performAction(action, id, this.#room)
      .finally(() => this.#actions.delete(id));
    this.#actions.set(id, acting);
    const outcome = await acting;
    return { ...outcome, message: cleanText(outcome.message) };
  }
}

/** Returns whether the page is that of a batch of this person's, which has results. */
function isBatch({ qualityVersion, sources }: PageDetail): boolean {
  return qualityVersion !== "" && sources.length === 0;
}

function parseJobId(text: string | undefined): JobId {
  if (text !== undefined && isJobId(text)) return text;
  throw refusal(404, "This is not a job ID");
}

function required<T>(found: T | undefined): T {
  if (found === undefined) throw refusal(404, "No such file");
  return found;
}

function refusal(status: 403 | 404 | 409, message: string): HTTPException {
  return new HTTPException(status, { message });
}

/** Serves an image or video, whole or in the requested byte range; 404 if it is gone. */
async function fileResponse(path: string, range: string | null): Promise<Response> {
  const info = await unlessMissing(Deno.stat(path));
  if (!info?.isFile || info.size === 0) return new Response("No such file", { status: 404 });
  const [, from, to] = /^bytes=(\d+)-(\d*)$/.exec(range ?? "") ?? [];
  const start = Number(from ?? 0);
  const end = Math.min(to ? Number(to) : Infinity, info.size - 1);
  if (start > end) {
    return new Response("", { status: 416, headers: { "content-range": `bytes */${info.size}` } });
  }
  return new Response(ReadableStream.from(createReadStream(path, { start, end })), {
    status: from === undefined ? 200 : 206,
    headers: {
      // Browsers play .mov and .m4v files as MP4.
      "content-type": getMimeType(path.toLowerCase()) ?? "video/mp4",
      "content-length": String(end - start + 1),
      "accept-ranges": "bytes",
      ...(from !== undefined && { "content-range": `bytes ${start}-${end}/${info.size}` }),
    },
  });
}

/** Withdrawn models are left out, because nobody can use them. */
function pageTrainedModelsOf(models: readonly PublicModel[]): PageTrainedModel[] {
  return models.filter(({ published }) => published?.state !== "withdrawn").map((model) => ({
    name: cleanText(model.name),
    jobId: model.published === undefined ? model.id ?? null : null,
    type: cleanText(model.type),
    trainedAtMs: model.trainedAtMs,
    frames: String(model.labelledFrames ?? ""),
    error: formatPixels(model.errorMedianPx ?? null) +
      (model.testErrorMedianPx === undefined
        ? ""
        : ` (test: ${formatPixels(model.testErrorMedianPx)})`),
    measuredOn: cleanText(validationText(model.validationFrames, model.validationFiles)),
    warning: cleanText(
      [...model.warnings, ...unmatchedPartsWarnings(model.unmatchedParts)].join(" "),
    ),
    place: cleanText(placeOf(model)),
  }));
}

function placeOf({ published, problem }: PublicModel): string {
  if (published === undefined) return `this computer${problem ? `, but ${problem}` : ""}`;
  const { by, state, copies } = published;
  return `published by ${by}, ${state === "available" ? `on ${count(copies, "worker")}` : state}`;
}
