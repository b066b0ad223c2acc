/** Questions to other servers that have no answer yet. Knows not what is asked, nor of whom. */

import { SECOND_MS } from "../../lib/base/time.ts";
import { inTime } from "../store/deadline.ts";
import { StoreUnavailable } from "../store/store.ts";

/** For all answers. Higher: a request waits longer for a dead server; lower: a busy one is given up. */
const ANSWER_MS = 3 * SECOND_MS;

/** Matches answers to their questions. */
export class OpenQuestions {
  readonly #open = new Map<number, (answer: unknown) => void>();
  #lastId = 0;

  /**
   * Has `send` ask a question under a new id, and gives its first `count` answers.
   *
   * @throws {StoreUnavailable} Where they do not come in time.
   */
  async ask(count: number, send: (id: number) => void): Promise<unknown[]> {
    const id = ++this.#lastId;
    const answers: unknown[] = [];
    const asked = () =>
      new Promise<unknown[]>((resolve) => {
        this.#open.set(id, (answer) => answers.push(answer) === count && resolve(answers));
        send(id);
      });
    const text = `The cluster did not respond within ${ANSWER_MS} ms`;
    const late = () => new StoreUnavailable(text, { retryAfterMs: ANSWER_MS });
    return await inTime(asked, ANSWER_MS, late).finally(() => this.#open.delete(id));
  }

  /** Takes an answer. A late one is dropped. */
  answer(id: number, answer: unknown): void {
    this.#open.get(id)?.(answer);
  }
}
