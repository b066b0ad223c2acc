/** Connects the page to its server, with its token and the stream of patches. */

import { useEffect, useState } from "preact/hooks";
import { BLANK_PAGE, type PageModel } from "./model.ts";
import { patchedModel } from "./patch.ts";
import { replaceAddress } from "./visit.ts";

/** The pause before the stream is opened again. Lower: more requests to a proxy that has no server. */
const RETRY_MS = 2_000;

/**
 * `lost`: the command does not respond. `full`: it serves too many pages. The page keeps trying in both
 * states. `refused`: wrong token.
 */
export type FeedState = "connecting" | "live" | "lost" | "full" | "refused";

/** The latest model, and whether more will come. */
export interface Feed {
  readonly state: FeedState;
  readonly model: PageModel;
}

/** Follows the room, except while paused or while the tab is hidden. */
export function useFeed(isPaused: boolean): Feed {
  const [feed, setFeed] = useState<Feed>({ state: "connecting", model: BLANK_PAGE });
  useEffect(() => {
    if (isPaused) return undefined;
    let subscription = new AbortController();
    const reconnect = () => {
      const token = takeToken();
      subscription.abort();
      subscription = new AbortController();
      // Browsers allow six connections to a host, which forgotten tabs would use up.
      if (!document.hidden) subscribe(token, setFeed, subscription.signal);
    };
    const listening = new AbortController();
    document.addEventListener("visibilitychange", reconnect, { signal: listening.signal });
    addEventListener("hashchange", reconnect, { signal: listening.signal });
    reconnect();
    return () => {
      listening.abort();
      subscription.abort();
    };
  }, [isPaused]);
  return feed;
}

async function subscribe(
  token: string,
  update: (change: (feed: Feed) => Feed) => void,
  signal: AbortSignal,
): Promise<void> {
  const url = `/events?${new URLSearchParams({ token })}`;
  while (!signal.aborted) {
    await readStream(url, (model) => update(() => ({ state: "live", model })), signal);
    const state = await stateAfterError(url, signal);
    if (signal.aborted) return;
    // A revoked link keeps nothing on screen.
    if (state === "refused") return update(() => ({ state, model: BLANK_PAGE }));
    update(({ model }) => ({ state, model }));
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
}

/** Resolves when the stream has failed or ended. */
async function readStream(
  url: string,
  show: (model: PageModel) => void,
  signal: AbortSignal,
): Promise<void> {
  const source = new EventSource(url);
  const ended = Promise.withResolvers<unknown>();
  let model = BLANK_PAGE;
  source.onmessage = ({ data }) => show(model = patchedModel(model, JSON.parse(data)));
  source.onerror = ended.resolve;
  signal.addEventListener("abort", ended.resolve);
  await ended.promise;
  signal.removeEventListener("abort", ended.resolve);
  source.close();
}

/** An `EventSource` hides the status, so a proxy's 502 during a restart would look like a refusal. */
async function stateAfterError(url: string, signal: AbortSignal): Promise<FeedState> {
  // The time limit also closes the stream, if this request has opened one.
  const timeLimit = AbortSignal.timeout(RETRY_MS);
  const response = await fetch(url, { signal: AbortSignal.any([signal, timeLimit]) })
    .catch(() => undefined);
  if (response?.status === 401) return "refused";
  return response?.status === 429 ? "full" : "lost";
}

/** Moves the token out of the address bar, where it would end up in screenshots. */
export function takeToken(): string {
  if (location.hash !== "") {
    localStorage.setItem("token", location.hash.slice(1));
    replaceAddress(location.pathname + location.search);
  }
  return localStorage.getItem("token") ?? "";
}
