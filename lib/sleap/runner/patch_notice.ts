/**
 * Recognizes the lines in which a patch of sleap-nn or sleap-io says that it no longer fits. The
 * program then continues without the patch, so its exit code does not show that.
 */

/** The code with which the programs in `../python` begin those lines. */
const PATCH_SKIPPED = "[patch_skipped] ";

/** Returns the warning for a self-test that has printed `notice`. */
export function patchWarning(trainer: string, notice: string): string {
  return `${trainer} works, but its jobs will print "${notice}". ` +
    "`sleap-rtc trainer install` gives a new installation the tested packages.";
}

/** Returns the text of a trainer's line if it is such a notice. */
export function patchNoticeIn(line: string): string | undefined {
  return line.startsWith(PATCH_SKIPPED) ? line.slice(PATCH_SKIPPED.length) : undefined;
}
