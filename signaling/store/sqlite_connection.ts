/** Sends SQL to the thread in `sqlite_thread.ts`, so that no live room waits for a disk. */

import { BUNDLED, IS_BUNDLE } from "../../lib/base/bundled.ts";
import type { Row, SqlReply, SqlRequest, SqlValues } from "./sqlite_thread.ts";

/** The low bytes of SQLite's result codes. */
export const SQLITE = { busy: 5, corrupt: 11, full: 13, notADatabase: 26 } as const;

class SqliteError extends Error {
  override readonly name = "SqliteError";
  readonly resultCode: number | undefined;

  constructor(message: string, extendedCode: number | undefined) {
    super(message);
    this.resultCode = extendedCode === undefined ? undefined : extendedCode & 0xff;
  }
}

/** Returns the low byte of the result code in an error of SQLite's. */
export function resultCode(error: unknown): number | undefined {
  return error instanceof SqliteError ? error.resultCode : undefined;
}

/** One thread, with at most one open database. Its calls have no deadline. */
export class SqliteConnection implements Disposable {
  readonly #thread: Worker;
  readonly #waiting: ((reply: SqlReply) => void)[] = [];

  constructor() {
    const program = IS_BUNDLE ? BUNDLED.sqliteThread : "sqlite_thread.ts";
    this.#thread = new Worker(new URL(program, import.meta.url), { type: "module" });
    this.#thread.onmessage = ({ data }) => this.#waiting.shift()?.(data);
  }

  /** Opens or creates a database, in place of the previous one. */
  async open(path: string): Promise<void> {
    await this.#send({ type: "open", path });
  }

  /** Runs one statement. */
  query(sql: string, values: SqlValues = {}): Promise<readonly Row[]> {
    return this.#send({ type: "query", sql, values });
  }

  async close(): Promise<void> {
    await this.#send({ type: "close" });
  }

  [Symbol.dispose](): void {
    this.#thread.terminate();
  }

  async #send(request: SqlRequest): Promise<readonly Row[]> {
    this.#thread.postMessage(request);
    const reply = await new Promise<SqlReply>((resolve) => this.#waiting.push(resolve));
    if ("rows" in reply) return reply.rows;
    throw new SqliteError(reply.message, reply.code);
  }
}
