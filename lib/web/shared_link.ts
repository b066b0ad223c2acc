/**
 * Stores the link of a room's shared dashboard. The server reads the token for each request, so
 * another command can revoke it while the server runs.
 */

import { join } from "node:path";
import type { RoomId } from "../base/id.ts";
import { createWhole, writeWhole } from "../os/disk/whole_file.ts";
import { unlessMissingSync } from "../os/folder_content.ts";
import { newPageToken } from "./page_token.ts";

/** The files of one room's shared dashboard. */
export class SharedLink {
  /** Also holds the dashboard's own records of published models. */
  readonly folder: string;

  /** @param home The installation's folder. */
  constructor(home: string, roomId: RoomId) {
    this.folder = join(home, "dashboards", roomId);
  }

  /** Records where the dashboard is served, and creates its token on first use. */
  async publish(origin: string): Promise<void> {
    await Deno.mkdir(this.folder, { recursive: true, mode: 0o700 });
    await createWhole(join(this.folder, "token"), newPageToken());
    await writeWhole(join(this.folder, "origin"), origin);
  }

  /** Returns the token, or `undefined` if there is none. */
  token(): string | undefined {
    return this.#read("token");
  }

  /** Returns the address with its token, or `undefined` if the dashboard was never shared. */
  url(): string | undefined {
    const origin = this.#read("origin");
    const token = this.token();
    return origin && token && `${origin}/#${token}`;
  }

  /** Replaces the token. */
  async revoke(): Promise<void> {
    await writeWhole(join(this.folder, "token"), newPageToken());
  }

  #read(name: string): string | undefined {
    const text = unlessMissingSync(() => Deno.readTextFileSync(join(this.folder, name)));
    return text?.trim() || undefined;
  }
}
