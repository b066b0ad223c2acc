/**
 * Writes `.slp` files for tests table by table, in the layouts of SLEAP, sleap-io and SLEAP's web
 * app.
 */

import { File, Group, ready } from "h5wasm/node";

/** The columns of a table, each a list of integers. */
export type Columns = Readonly<Record<string, readonly number[]>>;

/** How a table is stored: as compound rows, as a numeric matrix, or as one dataset per column. */
export type Layout = "fields" | "numbers" | "columns";

/** The contents of a file. */
export interface MadeLabels {
  readonly videos: readonly unknown[];
  readonly tables: Readonly<Record<string, Columns>>;
  /** Default: `fields`. */
  readonly layouts?: Readonly<Record<string, Layout>>;
  /** The skeleton metadata. Default: one skeleton with a head and a tail. */
  readonly metadata?: unknown;
}

const HEAD_AND_TAIL = {
  nodes: [{ name: "head" }, { name: "tail" }],
  skeletons: [{ graph: {}, links: [], nodes: [{ id: 0 }, { id: 1 }] }],
};

/**
 * Returns tables with one frame per string, in which `u` is a user instance and `p` a prediction.
 */
export function posesOf(frames: readonly string[], video = 0): Record<string, Columns> {
  const ends: number[] = [];
  for (const poses of frames) ends.push((ends.at(-1) ?? 0) + poses.length);
  return {
    frames: {
      frame_id: frames.map((_, frame) => frame),
      video: frames.map(() => video),
      frame_idx: frames.map((_, frame) => frame),
      instance_id_start: frames.map((_, frame) => ends[frame - 1] ?? 0),
      instance_id_end: ends,
    },
    instances: {
      instance_type: [...frames.join("")].map((kind) => kind === "u" ? 0 : 1),
      from_predicted: [...frames.join("")].map(() => -1),
    },
  };
}

export async function writeTables(path: string, made: MadeLabels): Promise<void> {
  await ready;
  const file = new File(path, "w");
  try {
    const metadata = file.create_group("metadata");
    metadata.create_attribute("json", JSON.stringify(made.metadata ?? HEAD_AND_TAIL));
    const videos = made.videos.map((video) => JSON.stringify(video));
    file.create_dataset({ name: "videos_json", data: videos, shape: [videos.length] });
    for (const [name, columns] of Object.entries(made.tables)) {
      writeTable(file, name, columns, made.layouts?.[name] ?? "fields");
    }
  } finally {
    file.close();
  }
}

function writeTable(file: File, name: string, columns: Columns, layout: Layout): void {
  const names = Object.keys(columns);
  const rows = columns[names[0] ?? ""]?.length ?? 0;
  if (layout === "columns") {
    const group = file.create_group(name);
    if (!(group instanceof Group)) throw new Error(`Expected a group ${name}, got none`);
    for (const [column, values] of Object.entries(columns)) {
      group.create_dataset({ name: column, data: Int32Array.from(values), shape: [rows] });
    }
  } else if (layout === "numbers") {
    const data = Float64Array.from(
      { length: rows * names.length },
      (_, at) => columns[names[at % names.length] ?? ""]?.[Math.floor(at / names.length)] ?? 0,
    );
    const dataset = file.create_dataset({ name, data, shape: [rows, names.length] });
    dataset.create_attribute("field_names", JSON.stringify(names));
  } else {
    const data = new Map(names.map((column) => [column, columns[column] ?? []]));
    file.create_dataset({
      name,
      data,
      shape: [rows],
      dtype: names.map((column) => [column, "<q"]),
    });
  }
}
