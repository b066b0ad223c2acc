/** Writes one description of a project as an `.slp` file in format 2 or 3, without the code that reads it. */

import { File, type Group, ready } from "h5wasm/node";

type Link = readonly [number, number];

export interface MadeSkeleton {
  readonly name?: string;
  readonly nodes: readonly string[];
  readonly edges: readonly Link[];
  readonly symmetries: readonly Link[];
}

export interface MadePoint {
  /** Only a visible or occluded point has its coordinates stored. */
  readonly state: "visible" | "occluded" | "absent" | "unlabelled";
  readonly x: number;
  readonly y: number;
  readonly score: number;
}

export interface MadePose {
  /** Only format 3 can store an unknown type. */
  readonly type: "label" | "prediction" | "unknown";
  readonly skeleton: number;
  /** -1 if it has none. */
  readonly track: number;
  /** The position in its frame of the prediction that it was made from. */
  readonly source?: number | undefined;
  readonly score: number;
  readonly trackingScore: number;
  readonly points: readonly MadePoint[];
}

export interface MadeFrame {
  readonly video: number;
  readonly frame: number;
  readonly isNegative: boolean;
  readonly poses: readonly MadePose[];
}

export interface MadeProject {
  readonly skeletons: readonly MadeSkeleton[];
  readonly tracks: readonly string[];
  /** The `backend` of each video. */
  readonly videos: readonly Readonly<Record<string, unknown>>[];
  readonly frames: readonly MadeFrame[];
}

/** The freedoms that format 3 leaves to a writer. */
export interface ColumnStyle {
  /** The type of the flags, and the number that stands for true. */
  readonly flag?: readonly [dtype: string, truth: number];
  readonly isCompressed?: boolean;
  /** Whether to leave out each optional column that holds only its default. */
  readonly isSparing?: boolean;
  /** Whether to add what a reader must ignore: a column, metadata, and NULs after the skeletons. */
  readonly hasExtras?: boolean;
  readonly formatId?: number;
  readonly features?: readonly string[];
}

type Table = "frames" | "instances" | "points" | "pred_points";
type Row = Readonly<Record<string, number>>;
/** The name, the type, and the default if the column is optional. */
type Column = readonly [name: string, dtype: string, fallback?: number];

const TYPES = { label: 0, prediction: 1, unknown: 2 };
const FLAG = "flag";
const RANGE = (name: string, dtype: string): Column[] => [
  [`${name}_id_start`, dtype],
  [`${name}_id_end`, dtype],
];
const POINT_2: Column[] = [["x", "<d"], ["y", "<d"], ["visible", "<B"], ["complete", "<B"]];
const FORMAT_2: Record<Table, Column[]> = {
  frames: [["frame_id", "<Q"], ["video", "<I"], ["frame_idx", "<Q"], ...RANGE("instance", "<Q")],
  instances: [
    ["instance_id", "<q"],
    ["instance_type", "<B"],
    ["frame_id", "<Q"],
    ["skeleton", "<I"],
    ["track", "<i"],
    ["from_predicted", "<q"],
    ["score", "<f"],
    ...RANGE("point", "<Q"),
    ["tracking_score", "<f"],
  ],
  points: POINT_2,
  pred_points: [...POINT_2, ["score", "<d"]],
};
const POINT_3: Column[] = [
  ["x", "<d"],
  ["y", "<d"],
  ["visible", FLAG, 0],
  ["verified", FLAG, 0],
  ["labeled", FLAG, 1],
];
const FORMAT_3: Record<Table, Column[]> = {
  frames: [
    ["video", "<q"],
    ["frame_idx", "<q"],
    ...RANGE("instance", "<q"),
    ["is_negative", FLAG, 0],
  ],
  instances: [
    ["instance_type", "<B"],
    ["frame_id", "<q"],
    ["skeleton", "<q"],
    ["track", "<q", -1],
    ["from_predicted", "<q", -1],
    ["score", "<d", NaN],
    ...RANGE("point", "<q"),
    ["tracking_score", "<d", NaN],
  ],
  points: POINT_3,
  pred_points: [...POINT_3, ["score", "<d", NaN]],
};
const TABLES = ["frames", "instances", "points", "pred_points"] as const;

/** Writes the project with a compound dataset for each table. Poses of an unknown type are left out. */
export async function writeFormat2(path: string, project: MadeProject): Promise<void> {
  const rows = rowsOf(project, ["label", "prediction"]);
  await writeProject(path, project, 1.4, graphsOf(project.skeletons), (file) => {
    for (const table of TABLES) writeCompound(file, table, FORMAT_2[table], rows[table]);
    const negative = project.frames.filter(({ isNegative }) => isNegative)
      .map(({ video, frame }) => ({ video_id: video, frame_idx: frame }));
    if (negative.length === 0) return;
    writeCompound(file, "negative_frames", [["video_id", "<I"], ["frame_idx", "<Q"]], negative);
  });
}

/** Writes the project with a group of columns for each table. */
export async function writeFormat3(
  path: string,
  project: MadeProject,
  style: ColumnStyle = {},
): Promise<void> {
  const { formatId = 3, features = ["skeletons_json"], hasExtras = false } = style;
  const rows = rowsOf(project, ["label", "prediction", "unknown"]);
  await writeProject(path, project, formatId, {}, (file, metadata) => {
    metadata.create_attribute("required_features", [...features], [features.length], "S");
    const data = JSON.stringify(project.skeletons);
    const bytes = new TextEncoder().encode(data).length + (hasExtras ? 9 : 0);
    // h5py declares the character set ASCII, although the bytes are UTF-8.
    file.create_dataset({ name: "skeletons_json", data, dtype: `A${bytes}` });
    for (const table of TABLES) {
      const group = file.create_group(table);
      const extras: Column[] = hasExtras ? [["future", "<d"]] : [];
      for (const column of [...FORMAT_3[table], ...extras]) {
        writeColumn(group, column, rows[table], style);
      }
      if (!hasExtras) continue;
      const note = group.create_group("metadata").create_group("note");
      writeColumn(note, ["values", "<q"], rows[table], style);
    }
  });
}

async function writeProject(
  path: string,
  { videos, tracks }: MadeProject,
  formatId: number,
  members: object,
  writeRest: (file: File, metadata: Group) => void,
): Promise<void> {
  await ready;
  const file = new File(path, "w");
  try {
    const metadata = file.create_group("metadata");
    metadata.create_attribute("format_id", formatId, [], "<d");
    metadata.create_attribute(
      "json",
      JSON.stringify({ version: "2.0.0", ...members, provenance: {} }),
    );
    const writeList = (name: string, items: readonly unknown[]) => {
      const data = items.map((item) => JSON.stringify(item));
      file.create_dataset({ name, data, shape: [data.length], dtype: "S" });
    };
    writeList("videos_json", videos.map((backend) => ({ backend })));
    writeList("tracks_json", tracks.map((name) => [0, name]));
    writeRest(file, metadata);
  } finally {
    file.close();
  }
}

/** Returns the rows of each table, with the columns of both formats. */
function rowsOf({ frames }: MadeProject, types: readonly MadePose["type"][]): Record<Table, Row[]> {
  const rows: Record<Table, Row[]> = { frames: [], instances: [], points: [], pred_points: [] };
  for (const [id, { video, frame, isNegative, poses }] of frames.entries()) {
    const stored = poses.filter(({ type }) => types.includes(type));
    const first = rows.instances.length;
    for (const pose of stored) {
      const points = pose.type === "label" ? rows.points : rows.pred_points;
      const source = poses[pose.source ?? -1];
      rows.instances.push({
        instance_id: rows.instances.length,
        instance_type: TYPES[pose.type],
        frame_id: id,
        skeleton: pose.skeleton,
        track: pose.track,
        from_predicted: source === undefined ? -1 : first + stored.indexOf(source),
        score: pose.type === "label" ? 0 : pose.score,
        point_id_start: points.length,
        point_id_end: points.length + pose.points.length,
        tracking_score: pose.trackingScore,
      });
      points.push(...pose.points.map(pointRow));
    }
    rows.frames.push({
      frame_id: id,
      video,
      frame_idx: frame,
      instance_id_start: first,
      instance_id_end: rows.instances.length,
      is_negative: Number(isNegative),
    });
  }
  return rows;
}

function pointRow({ state, x, y, score }: MadePoint): Row {
  const isPlaced = state === "visible" || state === "occluded";
  return {
    x: isPlaced ? x : NaN,
    y: isPlaced ? y : NaN,
    visible: Number(state === "visible"),
    labeled: Number(state !== "unlabelled"),
    score,
  };
}

function writeCompound(file: File, name: string, columns: readonly Column[], rows: Row[]): void {
  const dtype = columns.map(([column, type]): [string, string] => [column, type]);
  const data = new Map(columns.map(([column]) => [column, rows.map((row) => row[column] ?? 0)]));
  file.create_dataset({ name, data, shape: [rows.length], dtype });
}

function writeColumn(
  group: Group,
  [name, type, fallback]: Column,
  rows: readonly Row[],
  { flag: [flagType, truth] = ["<B", 1], isCompressed, isSparing }: ColumnStyle,
): void {
  const values = rows.map((row) => row[name] ?? 0);
  const isImplied = fallback !== undefined && values.every((value) => Object.is(value, fallback));
  if (isSparing && isImplied) return;
  group.create_dataset({
    name,
    data: type === FLAG ? values.map((value) => value * truth) : values,
    shape: [values.length],
    dtype: type === FLAG ? flagType : type,
    ...(isCompressed && values.length > 0 &&
      { chunks: [Math.min(values.length, 5)], compression: "gzip" }),
  });
}

/** As jsonpickle does, it spells out the type of a link once, and then refers to it. */
function graphsOf(skeletons: readonly MadeSkeleton[]): object {
  let offset = 0;
  const graphs = skeletons.map(({ name = null, nodes, edges, symmetries }) => {
    const first = offset;
    offset += nodes.length;
    const spelt: number[] = [];
    const link = ([source, target]: Link, kind: number) => {
      const type = spelt.includes(kind)
        ? { "py/id": spelt.indexOf(kind) + 1 }
        : { "py/reduce": [{ "py/type": "sleap.skeleton.EdgeType" }, { "py/tuple": [kind] }] };
      if (!spelt.includes(kind)) spelt.push(kind);
      return { source: first + source, target: first + target, type };
    };
    const links = [
      ...edges.map((edge, order) => ({ edge_insert_idx: order, ...link(edge, 1) })),
      ...symmetries.map((symmetry) => link(symmetry, 2)),
    ];
    return { graph: { name }, links, nodes: nodes.map((_, at) => ({ id: first + at })) };
  });
  const names = skeletons.flatMap(({ nodes }) => nodes);
  return { skeletons: graphs, nodes: names.map((name) => ({ name })) };
}
