/** Declares the parsed options that all `room` actions share. */

import type { ClientFlags } from "../option/client_option.ts";

export interface RoomActionFlags extends ClientFlags {
  readonly names: readonly string[];
  readonly output: string | undefined;
  readonly yes: boolean;
  readonly json: boolean;
}
