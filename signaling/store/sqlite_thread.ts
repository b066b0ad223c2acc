/**
 * Runs SQLite's calls, which are all synchronous, on a thread that may hang with its disk. It imports
 * nothing else, because the server's start waits for it.
 */

import { DatabaseSync, type StatementSync } from "node:sqlite";

export type SqlValues = Record<string, string | number | null>;
export type Row = Readonly<Record<string, unknown>>;

export type SqlRequest =
  | { readonly type: "open"; readonly path: string }
  | { readonly type: "query"; readonly sql: string; readonly values: SqlValues }
  | { readonly type: "close" };

/** Each request gets one reply, in order. `code` is SQLite's extended result code. */
export type SqlReply =
  | { readonly rows: readonly Row[] }
  | { readonly message: string; readonly code: number | undefined };

/** The global object of a Web Worker, which the types of the main thread do not describe. */
declare const self: {
  onmessage: (event: MessageEvent<SqlRequest>) => void;
  postMessage(reply: SqlReply): void;
};

let database: DatabaseSync | undefined;
/** Values are bound, so there are only as many statements as the store's source has. */
const statements = new Map<string, StatementSync>();

function answer(request: SqlRequest): readonly Row[] {
  switch (request.type) {
    case "open":
      close();
      database = new DatabaseSync(request.path);
      return [];
    case "query":
      return prepared(request.sql).all(request.values);
    case "close":
      close();
      return [];
  }
  return request satisfies never;
}

function prepared(sql: string): StatementSync {
  if (database === undefined) throw new Error("The room database is closed");
  const statement = statements.get(sql) ?? database.prepare(sql);
  statements.set(sql, statement);
  return statement;
}

function close(): void {
  const closing = database;
  database = undefined;
  statements.clear();
  closing?.close();
}

self.onmessage = ({ data }) => {
  try {
    self.postMessage({ rows: answer(data) });
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    const code = "errcode" in error ? Number(error.errcode) : undefined;
    self.postMessage({ message: error.message, code });
  }
};
