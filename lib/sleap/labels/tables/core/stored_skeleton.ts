/**
 * Decodes the skeletons of a pose file with the edges and symmetries that sleap-io finds in them, and
 * encodes them. Format 3 has a plain list of skeletons, and earlier formats have graphs in their metadata.
 */

import { z } from "zod";
import { decodeJson } from "../../../../protocol/decoding/decode.ts";

const EDGE = 1;
const SYMMETRY = 2;

/** jsonpickle spells out a link's type once, and then refers to it by its number, from 1. */
const linkTypeSchema = z.union([
  z.object({ "py/reduce": z.tuple([z.unknown(), z.object({ "py/tuple": z.tuple([z.int()]) })]) }),
  z.object({ "py/id": z.int() }),
]);
const graphSchema = z.object({
  graph: z.object({ name: z.string().nullish() }),
  nodes: z.array(z.object({ id: z.int() })),
  links: z.array(z.object({ source: z.int(), target: z.int(), type: linkTypeSchema })),
});
const graphsSchema = z.array(
  z.union([z.object({ nx_graph: graphSchema }).transform((one) => one.nx_graph), graphSchema]),
);
const namesSchema = z.array(z.object({ name: z.string() }).transform(({ name }) => name));
const linksSchema = z.array(z.tuple([z.int().min(0), z.int().min(0)])).default([]);
const listSchema = z.array(
  z.object({
    name: z.string().nullish(),
    nodes: z.array(z.string()),
    edges: linksSchema,
    symmetries: linksSchema,
  }).refine(({ nodes, edges, symmetries }) =>
    [...edges, ...symmetries].flat().every((node) => node < nodes.length)
  ),
);

/** Two positions in a skeleton's body parts. */
export type SkeletonLink = readonly [source: number, target: number];

export interface Skeleton {
  readonly name: string;
  readonly parts: readonly string[];
  readonly edges: readonly SkeletonLink[];
  readonly symmetries: readonly SkeletonLink[];
}

/** Takes the JSON of each member of the file's metadata. Returns `undefined` if that is invalid. */
export function decodeSkeletons(metadata: ReadonlyMap<string, string>): Skeleton[] | undefined {
  const graphs = decodeJson(metadata.get("skeletons") ?? "", graphsSchema);
  const names = decodeJson(metadata.get("nodes") ?? "", namesSchema);
  if (!graphs.ok || !names.ok) return undefined;
  const skeletons = graphs.value.map((graph) => decodeGraph(graph, names.value));
  return skeletons.every((skeleton) => skeleton !== undefined) ? skeletons : undefined;
}

/** Takes format 3's list of skeletons. Returns `undefined` if that is invalid. */
export function decodeSkeletonList(json: string): Skeleton[] | undefined {
  const list = decodeJson(json, listSchema);
  if (!list.ok) return undefined;
  return list.value.map(({ name, nodes, edges, symmetries }) => (
    { name: name ?? "", parts: nodes, edges, symmetries }
  ));
}

/** The members of the metadata in which formats before 3 store their skeletons. */
export interface SkeletonGraphs {
  readonly skeletons: unknown[];
  readonly nodes: unknown[];
}

/** Encodes skeletons for a format before 3. */
export function encodeGraphs(skeletons: readonly Skeleton[]): SkeletonGraphs {
  const names = [...new Set(skeletons.flatMap(({ parts }) => parts))];
  const ids = new Map(names.map((name, id) => [name, id]));
  const graphs = skeletons.map(({ name, parts, edges, symmetries }) => {
    const nodes = parts.map((part) => ({ id: ids.get(part) }));
    const link = ([source, target]: SkeletonLink, kind: number) => ({
      key: 0,
      source: nodes[source]?.id,
      target: nodes[target]?.id,
      type: { "py/reduce": [{ "py/type": "sleap.skeleton.EdgeType" }, { "py/tuple": [kind] }] },
    });
    const links = [
      ...edges.map((edge, order) => ({ edge_insert_idx: order, ...link(edge, EDGE) })),
      ...symmetries.map((symmetry) => link(symmetry, SYMMETRY)),
    ];
    const graph = { name: name || null, num_edges_inserted: edges.length };
    return { directed: true, graph, links, multigraph: true, nodes };
  });
  return { skeletons: graphs, nodes: names.map((name) => ({ name, weight: 1 })) };
}

function decodeGraph(
  { graph, nodes, links }: z.infer<typeof graphSchema>,
  names: readonly string[],
): Skeleton | undefined {
  const ids = nodes.map(({ id }) => id);
  const parts = ids.map((id) => names[id]);
  if (!parts.every((part) => part !== undefined)) return undefined;
  const kinds: number[] = [];
  const edges: SkeletonLink[] = [];
  // SLEAP stores each symmetry in both directions.
  const symmetries = new Map<string, SkeletonLink>();
  for (const { source, target, type } of links) {
    const link: SkeletonLink = [ids.indexOf(source), ids.indexOf(target)];
    if (link.includes(-1)) return undefined;
    if ("py/reduce" in type) kinds.push(type["py/reduce"][1]["py/tuple"][0]);
    const kind = "py/id" in type ? kinds[type["py/id"] - 1] ?? type["py/id"] : kinds.at(-1);
    const ordered: SkeletonLink = [Math.min(...link), Math.max(...link)];
    if (kind === EDGE) edges.push(link);
    if (kind === SYMMETRY) symmetries.set(ordered.join(), ordered);
  }
  return { name: graph.name ?? "", parts, edges, symmetries: [...symmetries.values()] };
}
