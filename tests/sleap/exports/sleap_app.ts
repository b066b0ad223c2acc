/** Saves a pose file again with the library that sleap-app uses. */

import { loadSlp, saveSlpToBytes } from "@talmolab/sleap-io.js";

export async function saveAsSleapApp(path: string): Promise<void> {
  const labels = await loadSlp(await Deno.readFile(path), { openVideos: false });
  await Deno.writeFile(path, await saveSlpToBytes(labels));
}
