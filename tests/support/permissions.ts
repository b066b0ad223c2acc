/** Limits `deno test` without a flag, which grants no permissions, to the tests of pure code. */

/** The folders in `tests` that cover the pure core. */
const PURE_FOLDERS = [
  "base",
  "remote/core",
  "suites/conformance",
  "files/core",
  "keeper/core",
  "mesh",
  "net/core",
  "protocol",
  "signaling/rooms",
  "text",
  "worker/core",
];
/** The files in those folders that need a permission, such as for a transcript or a socket. */
const IMPURE_FILES = [
  "transcript_test.ts",
  "suites/conformance/signaling_test.ts",
  "mesh/view/subscribers_test.ts",
  "worker/core/jobs/eligibility_test.ts",
  "worker/core/slot/slot_pace_test.ts",
];

/** Whether Deno was started with `-P` or `-A`. */
export const HAS_PERMISSIONS = Deno.permissions.querySync({ name: "env" }).state === "granted";

/** Ends the test file at `url` before it loads, unless it is pure. Deno continues with the next file. */
export function skipUnlessPure(url: string): void {
  const isInPureFolder = PURE_FOLDERS.some((folder) =>
    url.startsWith(new URL(`../${folder}/`, import.meta.url).href)
  );
  if (isInPureFolder && !IMPURE_FILES.some((file) => url.endsWith(file))) return;
  const advice =
    "Skipped, because this file needs permissions. Run `deno test -P` to include it.\n";
  Deno.stdout.writeSync(new TextEncoder().encode(advice));
  Deno.exit(0);
}
