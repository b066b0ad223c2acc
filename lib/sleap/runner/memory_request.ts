/**
 * The exchange by which a CPU stage asks its worker for memory. `memory_request.py` is the other end.
 *
 * The stage prints its request every few seconds, until the worker creates a file with the name of
 * its token. The memory is then reserved until the run ends, or makes another request.
 */

/** The variable that names the folder in which a run looks for those files. */
export const GRANTS_VARIABLE = "SLEAP_RTC_MEMORY_GRANTS";
/** The variable that is set for a stage that runs again after it was killed. */
export const ALONE_VARIABLE = "SLEAP_RTC_ALONE";
/** The variable with the bytes that the worker can have at most. An export that needs more is refused. */
export const LIMIT_VARIABLE = "SLEAP_RTC_MEMORY_LIMIT";

/** What a stage asks for. */
export interface MemoryRequest {
  /** The name of the file that grants it. */
  readonly grant: string;
  readonly bytes: number;
  /** Whether no other stage may have a reservation meanwhile. */
  readonly isAlone: boolean;
}

/** Returns the request in a line of a run's output, if it is one. */
export function memoryRequestIn(line: string): MemoryRequest | undefined {
  const [, token, bytes, alone] = /^sleap-rtc: reserve ([0-9a-f]{16}) (\d{1,15})( alone)?$/
    .exec(line) ?? [];
  if (token === undefined) return undefined;
  return { grant: `memory-${token}`, bytes: Number(bytes), isAlone: alone !== undefined };
}
