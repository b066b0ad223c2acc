/** Defines the two kinds of machine that keep tasks. */

import type { PeerId } from "../../base/id.ts";

/** Any personal computer counts as a laptop. Records never list one, so it needs no ID. */
export type KeeperRole = { readonly name: "worker"; readonly self: PeerId } | typeof LAPTOP_ROLE;

export const LAPTOP_ROLE = { name: "laptop" } as const;

/** Returns whether the keeper with this role is that worker. */
export function isOwnId(role: KeeperRole, worker: PeerId | undefined): boolean {
  return role.name === "worker" && role.self === worker;
}
