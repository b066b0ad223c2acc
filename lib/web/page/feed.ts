/** Connects the page to `top --web`, with its token and the stream of patches. */

import { useEffect, useState } from "preact/hooks";
import { BLANK_PAGE, type PageModel } from "./model.ts";
import { patchedModel } from "./patch.ts";

/** `lost`: the command does not respond, and the browser keeps retrying. `refused`: wrong token. */
export type FeedState = "connecting" | "live" | "lost" | "refused";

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
    let source: EventSource | undefined;
    const reconnect = () => {
      const token = takeToken();
      source?.close();
      // Browsers allow six connections to a host, which forgotten tabs would use up.
      if (!document.hidden) source = subscribe(token, setFeed);
    };
    const listening = new AbortController();
    document.addEventListener("visibilitychange", reconnect, { signal: listening.signal });
    addEventListener("hashchange", reconnect, { signal: listening.signal });
    reconnect();
    return () => {
      listening.abort();
      source?.close();
    };
  }, [isPaused]);
  return feed;
}

function subscribe(token: string, update: (change: (feed: Feed) => Feed) => void): EventSource {
  const source = new EventSource(`/events?${new URLSearchParams({ token })}`);
  let model = BLANK_PAGE;
  source.onopen = () => model = BLANK_PAGE;
  source.onmessage = ({ data }) => {
    model = patchedModel(model, JSON.parse(data));
    update(() => ({ state: "live", model }));
  };
  source.onerror = () => {
    const state = source.readyState === EventSource.CLOSED ? "refused" : "lost";
    // A revoked link keeps nothing on screen.
    update((feed) => ({ state, model: state === "refused" ? BLANK_PAGE : feed.model }));
  };
  return source;
}

/** Moves the token out of the address bar, where it would end up in screenshots. */
export function takeToken(): string {
  if (location.hash !== "") {
    localStorage.setItem("token", location.hash.slice(1));
    history.replaceState(null, "", location.pathname + location.search);
  }
  return localStorage.getItem("token") ?? "";
}
