/** Holds the reader's way through the places to check: their order, and the one that is open. */

import { useMemo, useState } from "preact/hooks";
import type { PagePredictions, PageQuality } from "./job_model.ts";
import {
  isNearPlace,
  type PlaceOrder,
  type PlacesAround,
  placesAround,
  placesToCheck,
  type PlaceToCheck,
} from "./places.ts";
import type { Playback } from "./playback.ts";

/** The browser remembers the order for the next video. */
const ORDER_ITEM = "placeOrder";

/** The state and controls of the steps between places. */
export interface PlaceTour extends PlacesAround {
  readonly places: readonly PlaceToCheck[];
  readonly order: PlaceOrder;
  /** The key of the last visited place. */
  readonly visitedKey: string | undefined;
  /** That place, until the reader leaves its frames. */
  readonly open: PlaceToCheck | undefined;
  /** Opens and plays a place, if there is one. */
  visit(place: PlaceToCheck | undefined): void;
  /** Also closes the place, so that the next step by likelihood leads to the likeliest. */
  toggleOrder(): void;
}

interface TourOptions {
  readonly predictions: PagePredictions;
  readonly playback: Playback;
  readonly startKey: string | undefined;
}

export function usePlaceTour(
  quality: Pick<PageQuality, "flags" | "swaps">,
  { predictions, playback: { position, cue }, startKey }: TourOptions,
): PlaceTour {
  const [preferred, setPreferred] = useState(() => localStorage.getItem(ORDER_ITEM));
  const [visitedKey, setVisitedKey] = useState(startKey);
  const order = preferred === "likelihood" && quality.swaps.length > 0 ? preferred : "time";
  const places = useMemo(() => placesToCheck(quality, predictions, order), [
    quality,
    predictions,
    order,
  ]);
  const visited = places.find(({ key }) => key === visitedKey);
  return {
    places,
    order,
    visitedKey,
    ...placesAround(places, { frame: position, order, visited }),
    open: visited && isNearPlace(visited, position) ? visited : undefined,
    visit(place) {
      if (place === undefined) return;
      setVisitedKey(place.key);
      cue(place.clip);
    },
    toggleOrder() {
      const other: PlaceOrder = order === "time" ? "likelihood" : "time";
      localStorage.setItem(ORDER_ITEM, other);
      setPreferred(other);
      setVisitedKey(undefined);
    },
  };
}
