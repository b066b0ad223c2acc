/** Reads the text in the cells of a sweep's table. */

/** Separates the files in `validation_file`. */
export const FILE_SEPARATOR = "; ";

/** Returns a setting without its seed. Runs that differ only in their seeds are repeats. */
export function withoutSeed(setting: string): string {
  return setting.replace(/(^| )trainer_config\.seed=\S+/, "").trim();
}
