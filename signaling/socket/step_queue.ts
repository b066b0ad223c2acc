/** Keeps inputs waiting, so that a step and all its effects finish before the next begins. */

/** Runs one step at a time. */
export class StepQueue<Input> {
  readonly #step: (input: Input) => void;
  readonly #inputs: Input[] = [];
  #isStepping = false;

  constructor(step: (input: Input) => void) {
    this.#step = step;
  }

  /** Steps `input` at once, or after the step from whose effects it comes. */
  push(input: Input): void {
    this.#inputs.push(input);
    if (this.#isStepping) return;
    this.#isStepping = true;
    try {
      for (let next = this.#inputs.shift(); next !== undefined; next = this.#inputs.shift()) {
        this.#step(next);
      }
    } finally {
      this.#isStepping = false;
    }
  }
}
