/** Fetches single jobs from the dashboard's server. */

import { useEffect, useRef, useState } from "preact/hooks";
import { errorMessage } from "../../base/error_message.ts";
import { takeToken } from "./feed.ts";
import type { PageAction, PageDetail, PageOutcome, PageResults } from "./job_model.ts";
import type { TaskResults } from "./shown_models.ts";

const POLL_MS = 1_000;

let visits = 0;
addEventListener("focus", () => visits++);

/** Returns a version that also changes when the reader returns, perhaps from proofreading in SLEAP. */
function sinceReturn(version: string): string {
  return version && `${version} ${visits}`;
}

/** A job, as far as it has been loaded. */
export interface LoadedJob {
  readonly detail?: PageDetail;
  readonly results: TaskResults;
  /** Why the last request failed. */
  readonly problem: string;
}

/** A job before anything has been loaded. */
export const UNLOADED: LoadedJob = { results: {}, problem: "" };

/** Returns the address of a job's resource, with the token, which `<img>` cannot send otherwise. */
export function jobUrl(id: string, path = "", query: Record<string, string> = {}): string {
  const search = new URLSearchParams({ ...query, token: takeToken() });
  return `/api/jobs/${encodeURIComponent(id)}${path}?${search}`;
}

/** Returns the response from `url`, or throws an error with the server's message. */
export async function fetchAnswer(url: string, init: RequestInit): Promise<Response> {
  const response = await fetch(url, init);
  if (response.ok) return response;
  // The dashboard explains its errors in plain text. A proxy answers with a page, or with nothing.
  const isPlain = response.headers.get("content-type")?.startsWith("text/plain");
  const text = isPlain ? await response.text() : "";
  throw new Error(text || `Cannot reach the dashboard (HTTP status ${response.status})`);
}

/** Like {@linkcode fetchAnswer}, for JSON. */
export async function fetchJson<Answer>(url: string, init: RequestInit): Promise<Answer> {
  return await (await fetchAnswer(url, init)).json();
}

/** Performs an action, and resolves when it is complete. */
export function requestAction(id: string, action: PageAction): Promise<PageOutcome> {
  // With the page's `no-referrer` policy, some browsers would send `Origin: null`.
  return fetchJson(jobUrl(id, `/${action}`), { method: "POST", referrerPolicy: "same-origin" });
}

/**
 * Calls `ask` repeatedly while the tab is visible, until it returns false. Returns a function
 * that stops the polling.
 */
export function poll(
  ask: (signal: AbortSignal) => Promise<boolean>,
  failed: (problem: string) => void,
  pauseMs = POLL_MS,
): () => void {
  const ended = new AbortController();
  const { signal } = ended;
  (async () => {
    while (!signal.aborted) {
      try {
        if (!document.hidden && !await ask(signal)) return;
      } catch (error) {
        if (!signal.aborted) failed(errorMessage(error));
      }
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  })();
  return () => ended.abort();
}

/** A resource of a job, as far as it has been loaded. */
export interface LoadedAnswer<Answer> {
  readonly answer?: Answer | undefined;
  /** Why the last request failed. */
  readonly problem: string;
}

/** Loads a job's resource whenever `version` changes, but never twice at a time, nor while it is empty. */
export function useAnswer<Answer>(id: string, path: string, version: string): LoadedAnswer<Answer> {
  const [state, setState] = useState<LoadedAnswer<Answer>>({ problem: "" });
  const latest = useRef(version);
  latest.current = version;
  useEffect(() => {
    let loaded = "";
    return poll(async (signal) => {
      const wanted = sinceReturn(latest.current);
      if (wanted === loaded) return true;
      const answer = await fetchJson<Answer>(jobUrl(id, path), { signal });
      setState((old) => ({
        answer: JSON.stringify(old.answer) === JSON.stringify(answer) ? old.answer : answer,
        problem: "",
      }));
      loaded = wanted;
      return true;
    }, (problem) => setState(({ answer }) => ({ answer, problem })));
  }, [id, path, version === ""]);
  return state;
}

/** Keeps jobs up to date while `isLive`, and loads their results whenever there are new ones. */
export function useJobs(ids: readonly string[], isLive: boolean): readonly LoadedJob[] {
  const [jobs, setJobs] = useState<Readonly<Record<string, LoadedJob>>>({});
  useEffect(() => {
    const stops = (isLive ? ids : []).map((id) => {
      const update = (change: (job: LoadedJob) => Partial<LoadedJob>) =>
        setJobs(({ [id]: job = UNLOADED, ...all }) => ({
          ...all,
          [id]: { ...job, ...change(job) },
        }));
      const loaded = new Map<string, string>();
      return poll(async (signal) => {
        const detail = await fetchJson<PageDetail>(jobUrl(id), { signal });
        update(() => ({ detail, problem: "" }));
        for (const { taskId, download, hasRemoteResults } of detail.sources) {
          const version = (detail.job.kind === "track" ? sinceReturn(download) : download) ||
            (hasRemoteResults ? "worker" : "");
          if (version === (loaded.get(taskId) ?? "")) continue;
          const found = await fetchJson<PageResults | null>(jobUrl(taskId, "/results"), { signal });
          // New objects would restart the player.
          update(({ results }) =>
            JSON.stringify(results[taskId]) === JSON.stringify(found)
              ? {}
              : { results: { ...results, [taskId]: found } }
          );
          loaded.set(taskId, version);
        }
        return true;
      }, (problem) => update(() => ({ problem })));
    });
    return () => stops.forEach((stop) => stop());
  }, [ids.join(), isLive]);
  return ids.map((id) => jobs[id] ?? UNLOADED);
}
