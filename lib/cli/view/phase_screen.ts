/** Shows the progress of named pieces of work below a command's other output, and then removes it. */

import { phaseText } from "../../client/view/phase_text.ts";
import type { Clock } from "../../base/time.ts";
import { systemTimers } from "../../net/link/system_timers.ts";
import type { PhaseProgress } from "../../protocol/job/progress.ts";
import { cleanText, fitText } from "../../text/terminal_text.ts";
import type { Io } from "../terminal/io.ts";
import { LiveArea } from "../terminal/live_area.ts";
import { DisplayPulse } from "./display_pulse.ts";
import { phaseAfter, phaseLine, type ShownPhase } from "./phase_line.ts";
import { fitName } from "./table.ts";

const BAR_COLUMNS = 16;
const NAME_COLUMNS_MAX = 24;

/** Work that ends within a second shows nothing. Without a terminal, the lines go to standard error. */
export class PhaseScreen implements Disposable {
  readonly #clock: Pick<Clock, "now">;
  readonly #pulse: DisplayPulse;
  readonly #rows = new Map<string, ShownPhase>();
  #area: LiveArea | undefined;

  constructor(io: Io, clock: Pick<Clock, "now">, { json }: { readonly json: boolean }) {
    const isLive = io.isTerminal && !json;
    this.#clock = clock;
    const lines = () =>
      [...this.#rows].map(([name, shown]) => {
        const text = phaseLine(shown, BAR_COLUMNS, clock.now());
        return fitText(`${fitName(name, NAME_COLUMNS_MAX)}  ${text}`, io.columns - 1);
      });
    this.#pulse = new DisplayPulse(systemTimers, isLive, () => {
      if (this.#rows.size === 0) return this.#pulse.stop();
      if (isLive) return (this.#area ??= new LiveArea(io, clock, lines)).update();
      for (const [name, { progress }] of this.#rows) {
        io.err(cleanText(`${name}: ${phaseText(progress)}`));
      }
    });
  }

  /** Shows a row, or removes it if there is no progress. */
  show(name: string, progress: PhaseProgress | undefined): void {
    if (progress === undefined) this.#rows.delete(name);
    else this.#rows.set(name, phaseAfter(this.#rows.get(name), progress, this.#clock.now()));
    // The pulse also runs while there is no row, so that a series of short phases still logs lines.
    this.#pulse.start();
    if (this.#rows.size > 0) this.#area?.update();
    else this.#closeArea();
  }

  #closeArea(): void {
    this.#area?.close();
    this.#area = undefined;
  }

  [Symbol.dispose](): void {
    this.#pulse.stop();
    this.#rows.clear();
    this.#closeArea();
  }
}
