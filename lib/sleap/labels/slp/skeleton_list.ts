/** Reads the skeletons of an `.slp` file, with their keypoints and edges, and its tracks. */

import { Dataset, type File, Group } from "h5wasm/node";
import { z } from "zod";
import { decodeJson } from "../../../protocol/decoding/decode.ts";
import { jsonMembers } from "../tables/core/python_text.ts";
import {
  decodeSkeletonList,
  decodeSkeletons,
  encodeGraphs,
  type Skeleton,
  type SkeletonGraphs,
} from "../tables/core/stored_skeleton.ts";
import { stringAttribute, TEXTS_MAX, textsIn } from "./label_texts.ts";
import { SKELETONS_JSON } from "./slp_format.ts";

const graphSchema = z.looseObject({
  nodes: z.array(z.looseObject({ id: z.int().min(0) })),
  /** Edges and symmetries. Only edges have an `edge_insert_idx`. */
  links: z.array(
    z.looseObject({
      source: z.unknown(),
      target: z.unknown(),
      edge_insert_idx: z.unknown().optional(),
    }),
  ).catch([]),
});
const trackSchema = z.tuple([z.unknown(), z.string()]);
const metadataSchema = z.looseObject({
  /** The keypoints of all skeletons. */
  nodes: z.array(z.looseObject({ name: z.string() })),
  /** SLEAP 1.3.2 and later nest each graph under `nx_graph`. */
  skeletons: z.array(z.union([
    z.looseObject({ nx_graph: graphSchema }).transform((skeleton) => skeleton.nx_graph),
    graphSchema,
  ])),
});

/**
 * Returns each skeleton's keypoint names in its own order, or `undefined` if the file has no valid
 * skeleton metadata.
 */
export function skeletonsOf(file: File): (readonly string[])[] | undefined {
  const metadata = metadataOf(file);
  const names = metadata?.nodes.map(({ name }) => name) ?? [];
  return metadata?.skeletons.map(({ nodes }) => nodes.map(({ id }) => names[id] ?? ""));
}

/** Returns each skeleton's edges or symmetries, as positions in its own order of keypoints. */
export function skeletonEdges(
  file: File,
  kind: "edges" | "symmetries" = "edges",
): [number, number][][] {
  return (metadataOf(file)?.skeletons ?? []).map(({ nodes, links }) => {
    const positions = new Map<unknown, number>(nodes.map(({ id }, position) => [id, position]));
    return links.flatMap(({ source, target, edge_insert_idx: order }): [number, number][] => {
      const from = positions.get(source);
      const to = positions.get(target);
      const isWanted = (order !== undefined) === (kind === "edges");
      return isWanted && from !== undefined && to !== undefined ? [[from, to]] : [];
    });
  });
}

/** Returns the skeletons as sleap-io reads them, or `undefined` if it could not. */
export function readSkeletons(file: File): Skeleton[] | undefined {
  const list = skeletonListJson(file);
  if (list !== undefined) return decodeSkeletonList(list);
  return decodeSkeletons(jsonMembers(metadataJson(file) ?? ""));
}

/** Returns format 3's list of skeletons, if the file has one. It then counts instead of the metadata. */
export function skeletonListJson(file: File): string | undefined {
  const list = file.keys().includes(SKELETONS_JSON) ? file.get(SKELETONS_JSON) : null;
  return list instanceof Dataset ? textsIn(list, 1)[0] ?? "" : undefined;
}

/** Returns the skeletons as formats before 3 store them. Those of such a file are unchanged. */
export function skeletonMetadata(file: File): SkeletonGraphs | undefined {
  const json = skeletonListJson(file);
  if (json !== undefined) {
    const skeletons = decodeSkeletonList(json);
    return skeletons && encodeGraphs(skeletons);
  }
  const list = z.array(z.unknown());
  return z.object({ skeletons: list, nodes: list }).safeParse(storedMetadata(file)).data;
}

/** Returns the name of each track, or none if the file has more than `max`. */
export function trackNames(file: File, max = TEXTS_MAX): (string | undefined)[] {
  const list = file.keys().includes("tracks_json") ? file.get("tracks_json") : null;
  if (!(list instanceof Dataset) || (list.shape?.[0] ?? 0) > max) return [];
  return textsIn(list, max).map((text) => {
    const track = decodeJson(text, trackSchema);
    return track.ok ? track.value[1] : undefined;
  });
}

function metadataOf(file: File): z.infer<typeof metadataSchema> | undefined {
  return metadataSchema.safeParse(skeletonMetadata(file)).data;
}

/** Returns the file's metadata, unvalidated. */
export function storedMetadata(file: File): unknown {
  const json = metadataJson(file);
  return json === undefined ? undefined : JSON.parse(json);
}

function metadataJson(file: File): string | undefined {
  const group = file.keys().includes("metadata") ? file.get("metadata") : null;
  return group instanceof Group ? stringAttribute(group, "json") : undefined;
}
