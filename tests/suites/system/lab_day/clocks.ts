/** Moves the clocks of running workers, with a script that their runtime loads first. */

import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const SCRIPT = `
const { readFileSync } = require("node:fs");
const read = () => JSON.parse(readFileSync(__dirname + "/clock_shift.json", "utf8"));
let shift = read();
setInterval(() => shift = read(), 250).unref();
const [wall, steady] = [Date.now, performance.now.bind(performance)];
Date.now = () => wall() + shift.wallMs;
performance.now = () => steady() + shift.steadyMs;
`;

/** The clocks of all workers. */
export class WorkerClocks {
  /** The variables with which a worker follows these clocks. */
  readonly variables: Readonly<Record<string, string>>;
  readonly #file: string;
  #shift = { wallMs: 0, steadyMs: 0 };

  constructor(folder: string) {
    const script = join(folder, "clock_shift.cjs");
    writeFileSync(script, SCRIPT);
    this.variables = { NODE_OPTIONS: `--require ${script}` };
    this.#file = join(folder, "clock_shift.json");
    this.#save();
  }

  advance(ms: number): void {
    const { wallMs, steadyMs } = this.#shift;
    this.#shift = { wallMs: wallMs + ms, steadyMs: steadyMs + ms };
    this.#save();
  }

  /** Gives them the date of the other computers again. Their monotonic clocks cannot go back. */
  resetDate(): void {
    this.#shift = { ...this.#shift, wallMs: 0 };
    this.#save();
  }

  #save(): void {
    writeFileSync(`${this.#file}.part`, JSON.stringify(this.#shift));
    renameSync(`${this.#file}.part`, this.#file);
  }
}
