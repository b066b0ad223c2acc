/**
 * Decides which folders within a layer may import each other. A file at the top of a layer, such as
 * a command, may import all of its folders, and none of them may import it.
 */

import type { Fault } from "./rule.ts";

/** The folders that each folder may import, highest first. Imports only point down. */
export const FOLDERS: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  "lib/cli": {
    worker: ["legacy", "room", "command", "setup", "option", "terminal"],
    legacy: ["job", "option", "terminal"],
    record: ["room", "option", "terminal"],
    room: ["watch", "command", "setup", "option", "view", "terminal"],
    service: ["setup", "option", "terminal"],
    pool: ["setup", "option", "terminal"],
    drop_in: ["job", "command", "setup", "option", "view", "terminal"],
    hidden_commands: ["downloader", "detach", "command", "terminal"],
    downloader: ["detach", "job", "batch", "command", "terminal"],
    detach: ["job", "command", "view", "terminal"],
    demo: ["job", "view", "terminal"],
    web: ["job", "setup", "option", "terminal"],
    watch: ["job", "view", "terminal"],
    job: ["batch", "command", "setup", "option", "view", "terminal"],
    batch: ["view", "terminal"],
    command: ["option", "terminal"],
    setup: ["option", "terminal"],
    option: ["terminal"],
    view: ["terminal"],
    terminal: [],
  },
  "lib/web": {
    page: [],
  },
  "lib/client": {
    tables: ["submit", "study", "connection", "local", "view"],
    review: ["study", "local", "view"],
    watch: ["submit", "follow", "tasks", "study", "connection", "local", "view"],
    submit: ["models", "follow", "tasks", "study", "connection", "local", "view"],
    follow: ["tasks", "study", "connection", "local", "view"],
    tasks: ["study", "connection", "local", "view"],
    study: ["local", "view"],
    models: ["connection", "local"],
    connection: ["local", "view"],
    local: ["view"],
    view: [],
  },
  "lib/remote": {
    monitor: ["record", "room"],
    record: ["room"],
    run: ["room", "core"],
    room: ["core"],
    core: [],
  },
  "lib/protocol": {
    link: ["record", "signal", "member", "job", "worker", "compat", "name", "decoding"],
    record: ["member", "job", "name", "decoding"],
    signal: ["member", "worker", "name", "decoding"],
    job: ["worker", "member", "compat", "name", "decoding"],
    worker: ["member", "name", "decoding"],
    member: ["name", "decoding"],
    compat: [],
    name: [],
    decoding: [],
  },
  "lib/demo": {
    lab: [],
    model: [],
  },
  "lib/worker": {
    failover: ["jobs", "core"],
    jobs: ["trainer", "inputs", "gpu", "core"],
    install: ["trainer", "gpu", "core"],
    trainer: ["core"],
    inputs: ["core"],
    record: ["core"],
    gpu: [],
    core: [],
  },
  "lib/pool": {
    slurm: ["core"],
    core: [],
  },
  "lib/files": {
    jobs: ["transfer", "core"],
    transfer: ["core"],
    mounts: [],
    record: ["core"],
    core: [],
  },
  "lib/mesh": {
    ledger: ["replica"],
    timeline: [],
    view: ["queue", "replica", "links", "election", "membership", "step"],
    queue: ["election"],
    replica: ["links", "election", "step"],
    links: ["election", "membership", "step"],
    election: ["step"],
    membership: ["step"],
    step: [],
  },
  "lib/net": {
    notification: [],
    room: ["paths", "link", "core"],
    paths: ["link", "core"],
    link: ["core"],
    core: [],
  },
  "lib/sleap": {
    publication: ["labels", "config"],
    quality: ["labels", "runner"],
    labels: ["runner", "config"],
    programs: ["runner"],
    runner: ["config", "python"],
    config: [],
    python: [],
  },
  "lib/os": {
    disk: ["platform"],
    tls: [],
    platform: [],
  },
  "signaling": {
    legacy: ["http", "socket", "guard", "identity", "store", "rooms"],
    http: ["socket", "relay", "guard", "identity", "store", "metrics"],
    cluster: ["ownership", "socket", "guard", "store", "rooms", "metrics"],
    ownership: ["relay", "rooms"],
    socket: ["relay", "guard", "identity", "rooms", "metrics"],
    guard: ["relay", "identity", "store", "rooms"],
    relay: ["identity", "rooms", "metrics"],
    identity: ["store"],
    store: [],
    rooms: ["metrics"],
    metrics: [],
    stun: [],
  },
};

/** Returns a file's folder within `layer`, or `undefined` if it is at the top. */
function folderOf(layer: string, path: string): string | undefined {
  const [first, ...rest] = path.slice(layer.length + 1).split("/");
  return rest.length === 0 ? undefined : first;
}

/** Returns the reason why `importer` may not import `target` within `layer`, if there is one. */
export function folderFault(layer: string, importer: string, target: string): Fault | undefined {
  const from = folderOf(layer, importer);
  const to = folderOf(layer, target);
  const folders = FOLDERS[layer];
  if (folders === undefined || from === undefined || from === to) return undefined;
  const below = folders[from];
  if (below === undefined) {
    return {
      message: `Expected a known folder of ${layer}, got ${from}`,
      hint: `Move the file to one of ${Object.keys(folders).join(", ")}, or say in ` +
        "scripts/lint/folders.ts what the new folder may import",
    };
  }
  if (to !== undefined && below.includes(to)) return undefined;
  const allowed = below.length === 0 ? "nothing" : `only ${below.join(", ")}`;
  return {
    message: `Expected ${layer}/${from} to import ${allowed} of its layer, got ${target}`,
    hint: "Imports point down within a layer, too: move the file to the folder where it belongs",
  };
}
