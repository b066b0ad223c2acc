/**
 * Exports the server's metrics in Prometheus's text format. This is the only importer of
 * prom-client. No room, peer or address ever becomes a label.
 */

import { Counter, Gauge, Histogram, Registry } from "prom-client";
import { SECOND_MS } from "../../lib/base/time.ts";
import { DISCOVERY_WAYS, type Meter, type MetricEvent } from "./metric_event.ts";

/** The current values of the gauges. */
export interface LiveCounts {
  readonly rooms: number;
  /** The rooms that have a mesh. */
  readonly registryRooms: number;
  readonly workers: number;
  readonly clients: number;
  readonly sockets: number;
  /** Unsent bytes, summed over all sockets. */
  readonly bufferedBytes: number;
  /** Links that the server relays. */
  readonly relayedLinks: number;
  /** Servers that share the rooms: 1 without a cluster, and 0 while disconnected from it. */
  readonly servers: number;
}

/** The counts of one message type since the last scrape. */
interface Unreported {
  count: number;
  bytes: number;
}

/** From a tenth of a millisecond to ten seconds. */
const SECONDS = [
  0.0001,
  0.00025,
  0.0005,
  0.001,
  0.0025,
  0.005,
  0.01,
  0.025,
  0.05,
  0.1,
  0.25,
  0.5,
  1,
  2.5,
  5,
  10,
];
/** Replacing a silent admin takes several seconds. */
const ELECTION_SECONDS = [...SECONDS, 15, 30, 60];
/** Distinct program names in the legacy metric. Higher: strangers can create more series. */
const CLIENTS_MAX = 32;

/** Counts events, and renders the metrics on request. */
export class Metrics implements Meter {
  readonly #registry = new Registry();
  readonly #gauges: ((live: LiveCounts) => void)[] = [];
  readonly #clients = new Set<string>();
  /** Plain numbers for the hottest path, since prom-client hashes the labels at every increment. */
  readonly #unreported = {
    in: new Map<string, Unreported>(),
    out: new Map<string, Unreported>(),
    relayed: new Map<string, Unreported>(),
  };
  readonly #sockets = this.#counter("sockets_opened_total", "WebSockets opened");
  readonly #socketsClosed = this.#counter("sockets_closed_total", "WebSockets closed");
  readonly #frames = this.#counter("frames_total", "WebSocket frames", ["direction", "type"]);
  readonly #bytes = this.#counter("frame_bytes_total", "Bytes of WebSocket frames", [
    "direction",
    "type",
  ]);
  readonly #relays = this.#counter("relays_total", "Frames forwarded between peers", ["type"]);
  readonly #linkBytes = this.#counter(
    "relayed_link_bytes_total",
    "Bytes relayed through the server",
  );
  readonly #refusals = this.#counter("refusals_total", "Requests rejected", ["by", "code"]);
  readonly #registrations = this.#counter("registrations_total", "Peers admitted to rooms", [
    "role",
  ]);
  readonly #elections = this.#counter("admin_elections_total", "Admin claims accepted");
  readonly #electionSeconds = this.#histogram(
    "admin_election_seconds",
    "Time that a room had no responsive admin worker before a claim was accepted",
    [],
    ELECTION_SECONDS,
  );
  readonly #discoverySeconds = this.#histogram(
    "discovery_seconds",
    "Duration of worker queries, by responder",
    ["way"],
  );
  readonly #legacy = this.#counter(
    "legacy_uses_total",
    "Uses of deprecated features, by program",
    ["feature", "client"],
  );
  readonly #requests = this.#counter("http_requests_total", "HTTP requests answered", [
    "method",
    "route",
    "status",
  ]);
  readonly #requestSeconds = this.#histogram(
    "http_request_seconds",
    "Duration of HTTP requests",
    ["route"],
  );
  readonly #roomsCreated = this.#counter("rooms_created_total", "Rooms created");
  readonly #roomsDeleted = this.#counter("rooms_deleted_total", "Rooms deleted on request");
  readonly #roomsExpired = this.#counter("rooms_expired_total", "Rooms removed after their expiry");
  readonly #bridged = this.#counter(
    "bridged_total",
    "Messages sent to other servers through Redis",
  );
  readonly #handOvers = this.#counter(
    "rooms_handed_over_total",
    "Rooms handed over to another server",
  );
  readonly #leasesLost = this.#counter(
    "leases_lost_total",
    "Disconnections from the cluster",
  );
  readonly #dialsFailed = this.#counter(
    "mesh_dial_failures_total",
    "Failed connection attempts between workers, as reported by workers",
  );
  readonly #conflicts = this.#counter(
    "registry_conflicts_total",
    "Concurrent changes to one field of the room state, as workers report them",
  );
  readonly #conflictSeconds = this.#counter(
    "registry_conflict_seconds_total",
    "Time until such changes were resolved everywhere, as workers report it",
  );

  readonly #unknownMessages = this.#counter(
    "mesh_unknown_messages_total",
    "Messages from other versions that workers ignored, as reported by workers",
  );
  readonly #storedRooms = new Gauge({
    name: "sleap_rtc_stored_rooms",
    help: "Unexpired rooms in the store, with or without peers",
    registers: [this.#registry],
  });

  constructor() {
    // Prometheus sees no increase in the first sample of a series.
    for (const way of DISCOVERY_WAYS) this.#discoverySeconds.zero({ way });
    this.#gauge("rooms", "Rooms with connected peers", ({ rooms }) => rooms);
    this.#gauge(
      "registry_rooms",
      "Rooms with connected peers and a mesh",
      ({ registryRooms }) => registryRooms,
    );
    this.#gauge(
      "registry_rooms_ratio",
      "Share of rooms with a mesh",
      ({ rooms, registryRooms }) => rooms === 0 ? 0 : registryRooms / rooms,
    );
    this.#gauge("servers", "Servers that share the rooms", ({ servers }) => servers);
    this.#gauge("workers", "Workers in rooms", ({ workers }) => workers);
    this.#gauge("clients", "Clients in rooms", ({ clients }) => clients);
    this.#gauge("sockets", "WebSockets that are open", ({ sockets }) => sockets);
    this.#gauge(
      "relayed_links",
      "Connections relayed through the server",
      ({ relayedLinks }) => relayedLinks,
    );
    this.#gauge(
      "send_buffer_bytes",
      "Bytes buffered for slow receivers",
      ({ bufferedBytes }) => bufferedBytes,
    );
    new Gauge({
      name: "process_resident_memory_bytes",
      help: "Memory of the server's process",
      registers: [this.#registry],
      collect() {
        this.set(Deno.memoryUsage().rss);
      },
    });
  }

  /** The media type of {@linkcode Metrics.text}. */
  get contentType(): string {
    return this.#registry.contentType;
  }

  /** Renders all metrics. Without `storedRooms`, that gauge has no sample. */
  async text(live: LiveCounts, storedRooms?: number): Promise<string> {
    if (storedRooms === undefined) this.#storedRooms.remove();
    else this.#storedRooms.set(storedRooms);
    for (const refresh of this.#gauges) refresh(live);
    this.#reportMessages();
    return await this.#registry.metrics();
  }

  count(fact: MetricEvent): void {
    switch (fact.kind) {
      case "socket_opened":
        return this.#sockets.inc();
      case "socket_closed":
        return this.#socketsClosed.inc();
      case "frame_received":
        return add(this.#unreported.in, fact.type, fact.bytes);
      case "frame_sent":
        return add(this.#unreported.out, fact.type, fact.bytes);
      case "link_relayed":
        return this.#linkBytes.inc(fact.bytes);
      case "relayed":
        return add(this.#unreported.relayed, fact.type, 0);
      case "refused":
        return this.#refusals.inc({ by: fact.by, code: fact.code });
      case "registered":
        return this.#registrations.inc({ role: fact.role });
      case "elected":
        this.#elections.inc();
        return this.#electionSeconds.observe(fact.tookMs / SECOND_MS);
      case "discovered":
        return this.#discoverySeconds.observe({ way: fact.way }, fact.tookMs / SECOND_MS);
      case "legacy_used":
        return this.#legacy.inc({ feature: fact.feature, client: this.#clientLabel(fact.client) });
      case "request_answered": {
        const { route, method, status, tookMs } = fact;
        this.#requests.inc({ method, route, status: String(status) });
        return this.#requestSeconds.observe({ route }, tookMs / SECOND_MS);
      }
      case "bridged":
        return this.#bridged.inc();
      case "room_handed_over":
        return this.#handOvers.inc();
      case "lease_lost":
        return this.#leasesLost.inc();
      case "room_created":
        return this.#roomsCreated.inc();
      case "room_deleted":
        return this.#roomsDeleted.inc();
      case "rooms_expired":
        return this.#roomsExpired.inc(fact.count);
      case "mesh_reported":
        this.#dialsFailed.inc(fact.dialsFailed);
        this.#conflicts.inc(fact.conflicts);
        this.#conflictSeconds.inc(fact.conflictMs / SECOND_MS);
        return this.#unknownMessages.inc(fact.unknownMessages);
    }
    return fact satisfies never;
  }

  #reportMessages(): void {
    for (const direction of ["in", "out"] as const) {
      for (const [type, { count, bytes }] of this.#unreported[direction]) {
        this.#frames.inc({ direction, type }, count);
        this.#bytes.inc({ direction, type }, bytes);
      }
    }
    for (const [type, { count }] of this.#unreported.relayed) this.#relays.inc({ type }, count);
    for (const byType of Object.values(this.#unreported)) byType.clear();
  }

  #clientLabel(client: string): string {
    if (this.#clients.has(client)) return client;
    if (this.#clients.size >= CLIENTS_MAX) return "other";
    this.#clients.add(client);
    return client;
  }

  #counter<Label extends string>(
    name: string,
    help: string,
    labelNames: readonly Label[] = [],
  ): Counter<Label> {
    return new Counter({
      name: `sleap_rtc_${name}`,
      help,
      labelNames: [...labelNames],
      registers: [this.#registry],
    });
  }

  #histogram<Label extends string>(
    name: string,
    help: string,
    labelNames: readonly Label[] = [],
    buckets = SECONDS,
  ): Histogram<Label> {
    return new Histogram({
      name: `sleap_rtc_${name}`,
      help,
      labelNames: [...labelNames],
      buckets,
      registers: [this.#registry],
    });
  }

  #gauge(name: string, help: string, value: (live: LiveCounts) => number): void {
    const gauge = new Gauge({ name: `sleap_rtc_${name}`, help, registers: [this.#registry] });
    this.#gauges.push((live) => gauge.set(value(live)));
  }
}

function add(byType: Map<string, Unreported>, type: string, bytes: number): void {
  const found = byType.getOrInsert(type, { count: 0, bytes: 0 });
  found.count++;
  found.bytes += bytes;
}
