/** Recognizes that macOS has denied a file for want of the user's consent. */

import { isSystemError, PLATFORM } from "./platform.ts";

/** Returns whether `error` or its cause may be such a denial. A file's mode gives another error. */
export function isPrivacyDenial(error: unknown, platform = PLATFORM): boolean {
  const isDenial = (one: unknown) =>
    isSystemError(one, "privacy", platform) ||
    // `node:fs` has the error's name in place of its number.
    platform.errors.privacy.length > 0 && one instanceof Error && "code" in one &&
      one.code === "EPERM";
  return isDenial(error) || error instanceof Error && isDenial(error.cause);
}

/** The next step. After an installation with pip or npm, the running program is Deno. */
export function privacyAdvice(program = Deno.execPath()): string {
  return "macOS may be protecting the folder. In Privacy & Security, give Full Disk Access to " +
    `your terminal, or for a service to ${program}.`;
}
