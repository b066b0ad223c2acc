/** Tells a worker's operator how to add a version of sleap-nn. Jobs never install anything. */

/** Returns the advice as a clause. A worker lists its trainers only when it starts. */
export function installAdvice(version: string): string {
  return `run \`sleap-rtc trainer install ${version}\` on that worker and restart it without ` +
    "--sleap-nn";
}
