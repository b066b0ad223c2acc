/**
 * Works out from a day's network steps who could reach whom, and when. It knows nothing that the
 * product has reported. Times are in seconds.
 */

import { SERVER_PLACE } from "../../../../lib/demo/lab/site.ts";
import type { NetworkRecord } from "./day_record.ts";
import type { NetworkChange, Route, Schedule } from "./schedule.ts";

/** The manual's time within which a worker that can reach the server has registered. */
export const RECOVERY_SECONDS = 25;
/** The manual's slowest link. */
const LINK_KBIT_MIN = 32;

/** The network between two steps. */
export interface Period {
  readonly from: number;
  readonly to: number;
  /** The step that began it. */
  readonly change: NetworkChange | undefined;
  readonly blocked: readonly Route[];
  readonly unplugged: readonly string[];
  readonly rates: Readonly<Record<string, number>>;
  readonly firewalls: readonly string[];
  readonly moved: readonly string[];
  readonly isServerOff: boolean;
}

/** A stretch of time. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** The history of one day's network. */
export class Reachability {
  readonly periods: readonly Period[];
  readonly #schedule: Schedule;

  constructor(changes: NetworkRecord["changes"], schedule: Schedule) {
    let period: Period = {
      from: -Infinity,
      to: changes[0]?.atSeconds ?? Infinity,
      change: undefined,
      blocked: [],
      unplugged: [],
      rates: {},
      firewalls: [],
      moved: [],
      isServerOff: false,
    };
    const periods = [period];
    for (const [index, { atSeconds, change }] of changes.entries()) {
      const to = changes[index + 1]?.atSeconds ?? Infinity;
      period = { ...period, ...effectOf(change, period), from: atSeconds, to, change };
      periods.push(period);
    }
    this.periods = periods;
    this.#schedule = schedule;
  }

  /** Returns the periods that overlap a span. */
  during({ from, to }: Span): Period[] {
    return this.periods.filter((period) => period.from <= to && from <= period.to);
  }

  /** Whether packets pass in both directions. */
  hasRoute(one: string, other: string, period: Period): boolean {
    const isDown = (host: string) =>
      period.unplugged.includes(host) || (host === SERVER_PLACE && period.isServerOff);
    const isPair = (route: Route) => route.includes(one) && route.includes(other);
    return !isDown(one) && !isDown(other) && !period.blocked.some(isPair);
  }

  /**
   * Whether the manual promises a link. Without the server, that needs a port that is open and at its
   * known address.
   */
  hasLink(one: string, other: string, period: Period): boolean {
    const pair = [one, other];
    const hasLine = (host: string) => (period.rates[host] ?? Infinity) >= this.#kbitMin(host);
    if (!pair.every(hasLine)) return false;
    if (pair.includes(SERVER_PLACE)) return this.hasRoute(one, other, period);
    const isHidden = (host: string) =>
      period.firewalls.includes(host) || period.moved.includes(host);
    return (this.hasRoute(one, other, period) && !pair.some(isHidden)) ||
      (hasLine(SERVER_PLACE) && pair.every((host) => this.hasRoute(host, SERVER_PLACE, period)));
  }

  /** Returns the times at which two hosts had no link, or may still have been restoring a broken one. */
  outages(one: string, other: string): Span[] {
    const spans: Span[] = [];
    for (const [index, period] of this.periods.entries()) {
      const isApart = !this.hasLink(one, other, period);
      if (!isApart && !this.#breaksPath([one, other], period, this.periods[index - 1])) continue;
      const last = spans.at(-1);
      const from = last !== undefined && period.from <= last.to ? last.from : period.from;
      if (from === last?.from) spans.pop();
      spans.push({ from, to: (isApart ? period.to : period.from) + RECOVERY_SECONDS });
    }
    return spans;
  }

  /** Whether a period began with the end of a direct or relayed connection of a pair. */
  #breaksPath([one, other]: Route, period: Period, before: Period | undefined): boolean {
    const legs: Route[] = [[one, other], [one, SERVER_PLACE], [other, SERVER_PLACE]];
    return legs.filter(([from, to]) => from !== to).some((leg) =>
      endsConnections(period.change, leg) ||
      (before !== undefined && this.hasRoute(...leg, before) && !this.hasRoute(...leg, period))
    );
  }

  /** A worker or server shares its line among its links. */
  #kbitMin(host: string): number {
    const { workers } = this.#schedule;
    const isShared = host === SERVER_PLACE || workers.includes(host);
    return LINK_KBIT_MIN * (isShared ? workers.length + 1 : 1);
  }
}

/** Returns whether a step kills the connections between two hosts, although new ones work. */
export function endsConnections(change: NetworkChange | undefined, pair: Route): boolean {
  if (change?.action === "sever") return pair.includes(change.host) && pair.includes(change.other);
  if (change?.action === "boot the server") return pair.includes(SERVER_PLACE);
  return (change?.action === "change address" || change?.action === "start firewall") &&
    pair.includes(change.host);
}

/** Returns the hosts that a chain of connected pairs joins to `first`, including itself. */
export function groupOf(
  first: string,
  hosts: readonly string[],
  isConnected: (one: string, other: string) => boolean,
): Set<string> {
  const group = new Set([first]);
  for (const member of group) {
    for (const host of hosts) if (!group.has(host) && isConnected(member, host)) group.add(host);
  }
  return group;
}

function effectOf(change: NetworkChange, before: Period): Partial<Period> {
  const without = (hosts: readonly string[], gone: string) => hosts.filter((one) => one !== gone);
  switch (change.action) {
    case "block only":
      return { blocked: change.routes };
    case "unplug":
      return { unplugged: [...before.unplugged, change.host] };
    case "plug in":
      return { unplugged: without(before.unplugged, change.host) };
    case "sever":
      return {};
    case "limit rate":
      return { rates: { ...before.rates, [change.host]: change.kbitPerSecond } };
    case "lift rate":
      return { rates: { ...before.rates, [change.host]: Infinity } };
    case "change address":
      return { moved: [...before.moved, change.host] };
    case "start firewall":
      return { firewalls: [...before.firewalls, change.host] };
    case "remove firewall":
      return { firewalls: without(before.firewalls, change.host) };
    case "cut the server's power":
      return { isServerOff: true };
    case "boot the server":
      return { isServerOff: false, unplugged: without(before.unplugged, SERVER_PLACE) };
    default:
      return change satisfies never;
  }
}
