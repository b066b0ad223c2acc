/** Builds the arguments with which Python starts a program of the worker's package. */

import type { WORKER_FILES } from "../python/worker_modules.ts";

/** The variable that names the file whose appearance asks a trainer to stop. */
export const STOP_REQUEST_VARIABLE = "SLEAP_RTC_STOP_REQUEST";

/**
 * Set for a prediction that saves its frames after a stop. It must get SIGINT only once it has reported
 * that it is past loading, and may then take any time.
 */
export const KEEPS_FRAMES_VARIABLE = "SLEAP_RTC_KEEPS_FRAMES";

/** The name under which Python imports the package. */
export const PACKAGE_NAME = "sleap_rtc_worker";
/** The variable that names the folder that contains the package. */
export const PACKAGE_VARIABLE = "SLEAP_RTC_PYTHON_PACKAGE";

type ProgramIn<Path> = Path extends `programs/${infer Name}.py` ? Name : never;
/** The name of a module in the package's folder of programs. */
type WorkerProgram = ProgramIn<keyof typeof WORKER_FILES>;

/**
 * Returns Python's arguments for calling a module's `main` with the arguments that follow them.
 *
 * `python -m` would import from the working directory first, where a job's files could shadow modules.
 * Here the package takes that directory's place in the import path.
 *
 * Without a buffer, `print` writes a text and its line break separately. The forks of a program share
 * its pipes, so each line must be one write.
 */
export function programArgs(program: WorkerProgram): string[] {
  const lines = [
    "import os, sys",
    "for stream in sys.__stdout__, sys.__stderr__: stream.reconfigure(line_buffering=True, write_through=False)",
    `sys.path = [os.environ["${PACKAGE_VARIABLE}"], *filter(None, sys.path)]`,
    `from ${PACKAGE_NAME}.programs.${program} import main`,
    "main(*sys.argv[1:])",
  ];
  return ["-c", `${lines.join("\n")}\n`];
}
