/**
 * Plants a fault in a temporary copy of one source folder, to check that the simulator finds it.
 * This keeps test switches out of production code.
 */

import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import type { ClientJob } from "../../../../lib/remote/core/client_job.ts";
import type { MeshNode } from "../../../../lib/mesh/node.ts";
import type { Reconnection } from "../../../../lib/net/core/reconnection.ts";
import type { PeerLink } from "../../../../lib/net/link/peer_link.ts";
import type { WorkerJobs } from "../../../../lib/worker/core/jobs/worker_jobs.ts";
import type { ClusterNode } from "../../../../signaling/ownership/node.ts";
import type { ClusterNodeOptions } from "../../../../signaling/ownership/step.ts";
import type { Rooms, RoomsLimits } from "../../../../signaling/rooms/rooms.ts";
import type { ClientJobFactory } from "../client/job_errand.ts";
import type { JobsFactory } from "../job/job_surroundings.ts";
import type { LinkFactory } from "../link/sim_end.ts";
import type { NodeFactory } from "../world/surroundings.ts";
import { isInCatalog } from "./catalog.ts";

/** One replacement in the text of one file. */
export interface Replacement {
  /** Relative to the copied folder. */
  readonly file: string;
  /** The original text, which must occur exactly once. */
  readonly sound: string;
  readonly faulty: string;
}

/** A fault that a simulation must find. */
export interface PlantedFault {
  readonly name: string;
  readonly replacements: readonly Replacement[];
  /** The violation must match this, so that an unrelated failure does not count. */
  readonly report: RegExp;
  /**
   * The first seed to try, 1 by default. It saves a long search for a fault that few seeds reveal.
   */
  readonly firstSeed?: number;
}

/** Calls `use` with a factory of faulty mesh nodes, which is valid until `use` returns. */
export async function withPlantedFault<T>(
  replacements: readonly Replacement[],
  use: (createNode: NodeFactory) => T,
): Promise<T> {
  return await withCopy("lib/mesh", replacements, async (folder) => {
    const module: unknown = await import(pathToFileURL(join(folder, "node.ts")).href);
    if (!isNodeModule(module)) throw new Error("Expected the copy of node.ts to export MeshNode");
    const { MeshNode } = module;
    return use((options) => new MeshNode(options));
  });
}

/** Calls `use` with a factory of faulty `WorkerJobs`, which is valid until `use` returns. */
export async function withPlantedJobs<T>(
  replacements: readonly Replacement[],
  use: (createJobs: JobsFactory) => T,
): Promise<T> {
  return await withCopy("lib/worker/core", replacements, async (folder) => {
    const file = join(folder, "jobs", "worker_jobs.ts");
    const module: unknown = await import(pathToFileURL(file).href);
    if (!isJobsModule(module)) throw new Error(`Expected ${file} to export WorkerJobs`);
    const { WorkerJobs } = module;
    return use((options) => new WorkerJobs(options));
  });
}

/** Calls `use` with a factory of faulty `ClientJob`s, which is valid until `use` returns. */
export async function withPlantedClientJob<T>(
  replacements: readonly Replacement[],
  use: (createClientJob: ClientJobFactory) => T,
): Promise<T> {
  return await withCopy("lib/remote/core", replacements, async (folder) => {
    const file = join(folder, "client_job.ts");
    const module: unknown = await import(pathToFileURL(file).href);
    if (!isClientJobModule(module)) throw new Error(`Expected ${file} to export ClientJob`);
    const { ClientJob } = module;
    return use((options) => new ClientJob(options));
  });
}

/** Calls `use` with a factory of faulty links, which is valid until `use` resolves. */
export async function withPlantedLink<T>(
  replacements: readonly Replacement[],
  use: (createLink: LinkFactory) => Promise<T>,
): Promise<T> {
  return await withCopy("lib/net/link", replacements, async (folder) => {
    const module: unknown = await import(pathToFileURL(join(folder, "peer_link.ts")).href);
    if (!isLinkModule(module)) {
      throw new Error("Expected the copy of peer_link.ts to export PeerLink");
    }
    const { PeerLink } = module;
    return await use((backend, options) => new PeerLink(backend, options));
  });
}

/** Calls `use` with a factory of faulty cluster nodes, which is valid until `use` returns. */
export async function withPlantedCluster<T>(
  replacements: readonly Replacement[],
  use: (createNode: (options: ClusterNodeOptions) => ClusterNode) => T,
): Promise<T> {
  return await withCopy("signaling/ownership", replacements, async (folder) => {
    const copy: { ClusterNode: typeof ClusterNode } = await import(
      pathToFileURL(join(folder, "node.ts")).href
    );
    return use((options) => new copy.ClusterNode(options));
  });
}

/** Calls `use` with a factory of faulty server rooms, which is valid until `use` returns. */
export async function withPlantedRooms<T>(
  replacements: readonly Replacement[],
  use: (createRooms: (limits: RoomsLimits) => Rooms) => T,
): Promise<T> {
  return await withCopy("signaling/rooms", replacements, async (folder) => {
    const copy: { Rooms: typeof Rooms } = await import(
      pathToFileURL(join(folder, "rooms.ts")).href
    );
    return use((limits) => new copy.Rooms(limits));
  });
}

/** Calls `use` with a faulty `Reconnection`, which is valid until `use` returns. */
export async function withPlantedReconnection<T>(
  replacements: readonly Replacement[],
  use: (planted: typeof Reconnection) => T,
): Promise<T> {
  return await withCopy("lib/net/core", replacements, async (folder) => {
    const copy: { Reconnection: typeof Reconnection } = await import(
      pathToFileURL(join(folder, "reconnection.ts")).href
    );
    return use(copy.Reconnection);
  });
}

/** Calls `use` with a faulty copy of the folder `name`, and deletes the copy afterwards. */
export async function withCopy<T>(
  name: string,
  replacements: readonly Replacement[],
  use: (folder: string) => Promise<T>,
): Promise<T> {
  const unlisted = replacements.find((one) => !isInCatalog(name, one));
  if (unlisted !== undefined) {
    throw new Error(
      `Add the fault in ${name}/${unlisted.file} to tests/suites/sim/planted/catalog.ts`,
    );
  }
  const source = new URL(`../../../../${name}/`, import.meta.url);
  const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-planted-" });
  try {
    for (const file of await filesIn(source)) {
      const text = await Deno.readTextFile(new URL(file, source));
      const mine = replacements.filter((replacement) => replacement.file === file);
      const faulty = mine.reduce(replaceOnce, text);
      const copy = join(folder, file);
      await Deno.mkdir(dirname(copy), { recursive: true });
      await Deno.writeTextFile(copy, withImportsFrom(source, file, faulty));
    }
    return await use(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

/** Lists the files under `folder` recursively, as relative paths. */
async function filesIn(folder: URL, below = ""): Promise<string[]> {
  const files: string[] = [];
  for await (const { name, isDirectory } of Deno.readDir(new URL(below, folder))) {
    if (isDirectory) files.push(...await filesIn(folder, `${below}${name}/`));
    else files.push(`${below}${name}`);
  }
  return files;
}

/**
 * Rewrites the imports in `text` that leave `source`, so that they still point at the originals.
 */
function withImportsFrom(source: URL, file: string, text: string): string {
  return text.replaceAll(/ from "(\.\.[^"]*)"/g, (words, specifier: string) => {
    const { href } = new URL(specifier, new URL(file, source));
    return href.startsWith(source.href) ? words : ` from "${href}"`;
  });
}

/** @throws {Error} Unless the original text occurs exactly once. */
export function replaceOnce(text: string, { file, sound, faulty }: Replacement): string {
  const parts = text.split(sound);
  if (parts.length !== 2) {
    throw new Error(`Expected one ${JSON.stringify(sound)} in ${file}, got ${parts.length - 1}`);
  }
  return parts.join(faulty);
}

function isNodeModule(module: unknown): module is { readonly MeshNode: typeof MeshNode } {
  return typeof module === "object" && module !== null && "MeshNode" in module &&
    typeof module.MeshNode === "function";
}

function isLinkModule(module: unknown): module is { readonly PeerLink: typeof PeerLink } {
  return typeof module === "object" && module !== null && "PeerLink" in module &&
    typeof module.PeerLink === "function";
}

function isJobsModule(module: unknown): module is { readonly WorkerJobs: typeof WorkerJobs } {
  return typeof module === "object" && module !== null && "WorkerJobs" in module &&
    typeof module.WorkerJobs === "function";
}

function isClientJobModule(module: unknown): module is { readonly ClientJob: typeof ClientJob } {
  return typeof module === "object" && module !== null && "ClientJob" in module &&
    typeof module.ClientJob === "function";
}
