/** Spells a stored video path as sleap-io does when it reads a pose file. */

const REMOTE_URL = /^(https?|s3|gs|gcs|az|abfs):/i;
/** Exactly two slashes begin the name of a share. Any other number means the root. */
const ROOT = /^(\/\/(?!\/)|\/)?/;

/** Returns `stored` with single forward slashes and without `.` folders. A URL stays as it is. */
export function sleapIoVideoName(stored: string): string {
  if (REMOTE_URL.test(stored)) return stored;
  const path = stored.replaceAll("\\", "/");
  const root = ROOT.exec(path)?.[0] ?? "";
  const parts = path.split("/").filter((part) => part !== "" && part !== ".");
  return root + parts.join("/");
}
