/** Writes path maps as options that the user can paste into a shell. */

import { shellWord } from "../../../os/shell_word.ts";
import type { PathMap } from "../../../protocol/job/mount.ts";

export function mapOptions(maps: readonly PathMap[]): string {
  return maps.map(({ from, to }) => `--map ${shellWord(`${from}=${to}`)}`).join(" ");
}
