/**
 * Lays out the mesh diagram. Workers sit on an ellipse in a fixed order, so they do not move while
 * the room's workers stay the same.
 */

import type { PageLink, PageWorker } from "./model.ts";

/** A point relative to the diagram's centre, in sixteenths of a rem. */
export interface Spot {
  readonly x: number;
  readonly y: number;
}

/** A link between two spots. `label` is absent if there is no room for one. */
export interface PlacedLink {
  readonly link: PageLink;
  readonly start: Spot;
  readonly end: Spot;
  readonly label: Spot | undefined;
}

/** Everything that is drawn. */
export interface MeshLayout {
  readonly radius: number;
  /** Whether there are too many workers to write their names. */
  readonly isDense: boolean;
  readonly nodes: readonly (Spot & { readonly worker: PageWorker })[];
  readonly edges: readonly PlacedLink[];
}

/** The size of a link's label. */
export const LINK_LABEL = { width: 104, height: 19 } as const;
/** Links that get a label. Higher: the labels hide the mesh. */
const LABELS_MAX = 15;
/** The area that each label needs, which limits their number in a small diagram. */
const AREA_PER_LABEL = 15_000;
/** Candidate positions of a label along its link, best first. */
const LABEL_PLACES = [0.5, 0.44, 0.56, 0.36, 0.64, 0.27, 0.73];
/** The distance from a worker to the client drawn beside it. */
const CLIENT_GAP = 78;
/** The rate in bytes per second above which a link carries files, not just heartbeats. */
const TRANSFER_RATE = 100_000;

/** Whether files are moving over `link`. */
export function isTransferring({ bytesPerS }: PageLink): boolean {
  return (bytesPerS ?? 0) > TRANSFER_RATE;
}

/** Lays out a picture of the given size. A wide one shows one client beside each worker. */
export function layOutMesh(
  workers: readonly PageWorker[],
  links: readonly PageLink[],
  { width, height }: { readonly width: number; readonly height: number },
): MeshLayout {
  const spacing = 1.2 * (width + height) / workers.length;
  const isDense = spacing < 80;
  const hasClients = !isDense && width > 480;
  const radius = Math.max(3, Math.min(25, spacing / (isDense ? 3.2 : 5.5)));
  const reachX = width / 2 - (hasClients ? CLIENT_GAP + 48 : 44);
  const reachY = height / 2 - radius - 26;
  // An odd polygon has a corner at the top and a side at the bottom, so shift it to centre it.
  const lift = workers.length % 2 === 0 ? 0 : (1 - Math.cos(Math.PI / workers.length)) / 2;
  const nodes = workers.map((worker, index) => {
    // Rotate an even polygon by half a step, so that two are side by side and four form a
    // rectangle.
    const angle = 2 * Math.PI * (index - (workers.length % 2 === 0 ? 0.5 : 0)) / workers.length;
    const y = reachY * (lift - Math.cos(angle));
    return { worker, x: Math.round(reachX * Math.sin(angle)), y: Math.round(y) };
  });
  const spots = new Map(nodes.map((node) => [node.worker.id, node]));
  const labels: Spot[] = [];
  const withClient = new Set<string>();
  const nameOf = ({ x, y }: Spot) => ({ x, y: y + (y < 0 ? -1 : 1) * (radius + 15) });
  const labelsMax = Math.min(LABELS_MAX, width * height / AREA_PER_LABEL);
  const isFree = (spot: Spot) =>
    labels.every((label) => isApart(spot, label, LINK_LABEL.width / 2, LINK_LABEL.height / 2)) &&
    nodes.every((node) =>
      isApart(spot, node, radius, radius) && isApart(spot, nameOf(node), 35, 8)
    );
  const isFew = links.filter(({ client }) => client === null).length <= labelsMax;
  // On a crossing, a label could belong to either link.
  const linesThrough = (spot: Spot) =>
    isFew
      ? links.filter(({ from, to }) => isOnLine(spot, spots.get(from), spots.get(to))).length
      : 0;
  const ranked = links.toSorted((a, b) => Number(isTransferring(b)) - Number(isTransferring(a)));
  const edges = ranked.flatMap((link): PlacedLink[] => {
    const start = spots.get(link.from);
    const end = spots.get(link.to);
    if (start === undefined) return [];
    if (end === undefined) {
      if (!hasClients || withClient.has(link.from)) return [];
      withClient.add(link.from);
      const x = start.x + (start.x < 0 ? -CLIENT_GAP : CLIENT_GAP);
      return [{ link, start, end: { x, y: start.y + (start.y < 0 ? -14 : 14) }, label: undefined }];
    }
    const label = labels.length < labelsMax && (isFew || isTransferring(link))
      ? LABEL_PLACES.map((share) => along(start, end, share)).filter(isFree)
        .sort((a, b) => linesThrough(a) - linesThrough(b))[0]
      : undefined;
    if (label !== undefined) labels.push(label);
    return [{ link, start, end, label }];
  });
  return { radius, isDense, nodes, edges };
}

function along(start: Spot, end: Spot, share: number): Spot {
  return { x: start.x + share * (end.x - start.x), y: start.y + share * (end.y - start.y) };
}

function isOnLine({ x, y }: Spot, start: Spot | undefined, end: Spot | undefined): boolean {
  if (start === undefined || end === undefined) return false;
  const dx = end.x - start.x;
  const dy = end.y - start.y;
  return Math.abs(dx * (y - start.y) - dy * (x - start.x)) <
    1.5 * LINK_LABEL.height * Math.hypot(dx, dy);
}

function isApart(label: Spot, box: Spot, halfWidth: number, halfHeight: number): boolean {
  return Math.abs(label.x - box.x) > LINK_LABEL.width / 2 + halfWidth + 4 ||
    Math.abs(label.y - box.y) > LINK_LABEL.height / 2 + halfHeight + 4;
}
