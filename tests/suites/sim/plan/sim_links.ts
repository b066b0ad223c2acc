/**
 * Simulates the links over which keepers exchange records, and the heartbeats of the mesh. The room
 * simulation runs the real mesh. Here its timeouts are enough.
 */

import { SECOND_MS } from "../../../../lib/base/time.ts";
import { linkSilenceMs, MESH_TIMING } from "../../../../lib/mesh/step/timing.ts";
import type { SimTime } from "../base/timeline.ts";
import { Violation } from "../referee/violation.ts";
import type { SimClientLink } from "./sim_client_link.ts";
import { SimConnection } from "./sim_connection.ts";
import type { SimHost } from "./sim_host.ts";
import type { SimRoom } from "./sim_room.ts";

const EVENTS_MAX = 20_000;
const SILENT_SECONDS_MAX = linkSilenceMs(MESH_TIMING) / SECOND_MS;

interface Link {
  readonly connection: SimConnection;
  /** Set if the first end is a client. */
  readonly client: SimClientLink | undefined;
  /** Messages that wait for a blocked route. */
  readonly held: { readonly to: SimHost; readonly deliver: () => void }[];
  /** When its last message arrives. */
  busyUntil: SimTime;
  silentSeconds: number;
}

export class SimLinks {
  readonly #room: SimRoom;
  readonly #links = new Map<string, Link>();
  /** For each worker's process, in which second each other worker was last known to be alive. */
  readonly #evidence = new Map<SimHost, { incarnation: number; seconds: Map<string, number> }>();
  #second = 0;

  constructor(room: SimRoom) {
    this.#room = room;
  }

  /** Returns whether a host believes that it has a link to another. */
  has(host: SimHost, other: SimHost): boolean {
    return this.#links.get(pairOf(host, other))?.connection.hasProcess(host) === true;
  }

  /** Returns the links of a personal computer, oldest first. */
  of(client: SimHost): SimClientLink[] {
    return [...this.#links.values()].flatMap(({ connection, client: link }) =>
      link !== undefined && connection.ends[0] === client && connection.hasProcess(client)
        ? link
        : []
    );
  }

  /** Returns the workers that heartbeats really connect a worker to, including itself. */
  groupOf(worker: SimHost): Set<SimHost> {
    const group = new Set([worker]);
    for (const member of group) {
      for (const { connection, client } of this.#links.values()) {
        const isOwn = client === undefined && connection.ends.includes(member);
        if (isOwn && connection.isSound) group.add(connection.peerOf(member));
      }
    }
    return group;
  }

  /** Returns for how long a worker has not heard of another, first-hand or through others. */
  silenceMs(worker: SimHost, other: SimHost): number {
    const second = this.#evidenceOf(worker).get(other.name) ?? -Infinity;
    return worker === other ? 0 : (this.#second - second) * SECOND_MS;
  }

  /** Keeps a client's new link open. */
  add(client: SimClientLink): void {
    this.#open(client.connection, client);
  }

  /** Calls `deliver` at `to`, after earlier messages and unless the link closes first. */
  send(from: SimHost, to: SimHost, deliver: () => void): void {
    const link = this.#links.get(pairOf(from, to));
    if (link === undefined || !link.connection.hasProcess(from)) return;
    if (this.#room.timeline.size > EVENTS_MAX) {
      throw new Violation("the keepers never stop talking");
    }
    link.held.push({ to, deliver });
    this.#flush(link);
  }

  /** Closes the links of processes that have ended, if their machines can say so. */
  notice(): void {
    for (const link of this.#links.values()) {
      const { connection } = link;
      if (!connection.isReset && connection.ends.some((end) => connection.hasProcess(end))) {
        continue;
      }
      this.#close(link);
      // A worker checks a peer whose link has closed, and soon declares it dead.
      for (const end of connection.ends) this.#evidenceOf(end).delete(connection.peerOf(end).name);
    }
  }

  /** Closes all links of a host with an error. */
  breakAll(host: SimHost): void {
    for (const link of this.#links.values()) {
      if (link.connection.ends.includes(host)) this.#close(link);
    }
  }

  /** Runs once per second. */
  tick(): void {
    this.#second++;
    this.notice();
    for (const link of this.#links.values()) {
      if (this.#hasTimedOut(link)) this.#close(link);
      else if (link.held.length > 0) this.#flush(link);
    }
    this.#linkWorkers();
    for (const { connection, client } of this.#links.values()) {
      if (client !== undefined) continue;
      for (const to of connection.ends) {
        if (connection.carriesTo(to)) this.#beat(connection.peerOf(to), to);
      }
    }
  }

  #hasTimedOut(link: Link): boolean {
    const { connection, client } = link;
    if (client === undefined) {
      link.silentSeconds = connection.isSound ? 0 : link.silentSeconds + 1;
      return link.silentSeconds > SILENT_SECONDS_MAX;
    }
    const [owner] = connection.ends;
    if (!connection.hasProcess(owner)) return true;
    if (owner.state === "on") client.tick();
    return !client.isOpen;
  }

  #linkWorkers(): void {
    const workers = this.#room.hosts.filter((host) => !host.isClient && host.state === "on");
    for (const one of workers) {
      for (const other of workers) {
        if (one.name >= other.name) continue;
        const known = this.#links.get(pairOf(one, other))?.connection;
        const isCurrent = known?.ends.every((end) => known.hasProcess(end)) ?? false;
        if (isCurrent || !this.#room.canDial(one, other)) continue;
        this.#relinked(this.#open(new SimConnection(one, other, this.#room), undefined));
      }
    }
  }

  #open(connection: SimConnection, client: SimClientLink | undefined): Link {
    const link = { connection, client, held: [], busyUntil: 0, silentSeconds: 0 };
    this.#links.set(pairOf(...connection.ends), link);
    return link;
  }

  #close(link: Link): void {
    this.#links.delete(pairOf(...link.connection.ends));
    for (const end of link.connection.ends) end.unlinkedAt = this.#room.now;
    this.#relinked(link);
  }

  #relinked({ connection }: Link): void {
    for (const host of connection.ends.filter((end) => connection.hasProcess(end))) {
      const worker = connection.peerOf(host).id;
      host.after(0, () => this.#room.members.get(host)?.step({ type: "relinked", worker }));
    }
  }

  #flush(link: Link): void {
    const room = this.#room;
    const { connection } = link;
    for (const message of link.held.splice(0)) {
      const { to, deliver } = message;
      if (!connection.hasProcess(to)) continue;
      if (!connection.passesTo(to) || link.held.some((earlier) => earlier.to === to)) {
        link.held.push(message);
        continue;
      }
      link.busyUntil = Math.max(link.busyUntil, room.now + room.latencyMs);
      to.after(link.busyUntil - room.now, () => {
        if (this.#links.get(pairOf(...connection.ends)) === link) deliver();
      });
    }
  }

  #beat(from: SimHost, to: SimHost): void {
    const known = this.#evidenceOf(to);
    for (const [name, second] of this.#evidenceOf(from)) {
      if (second > (known.get(name) ?? -Infinity)) known.set(name, second);
    }
    known.set(from.name, this.#second);
  }

  #evidenceOf(host: SimHost): Map<string, number> {
    const { incarnation } = host;
    const known = this.#evidence.get(host);
    if (known?.incarnation === incarnation) return known.seconds;
    const seconds = new Map<string, number>();
    this.#evidence.set(host, { incarnation, seconds });
    return seconds;
  }
}

function pairOf({ name: one }: SimHost, { name: other }: SimHost): string {
  return one < other ? `${one} ${other}` : `${other} ${one}`;
}
