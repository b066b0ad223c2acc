/** Opens the configured store, loading only the code that it needs. */

import type { Log } from "../../lib/base/log.ts";
import type { Clock } from "../../lib/base/time.ts";
import type { DynamoOptions } from "./dynamo_table.ts";
import { MemoryStore } from "./memory.ts";
import type { DatabaseFile } from "./sqlite_file.ts";
import type { Store } from "./store.ts";

/** A store and its settings. */
export type StoreChoice =
  | { readonly kind: "memory" }
  /** A file in `folder`, which must exist. */
  | { readonly kind: "sqlite"; readonly folder: string } & Pick<DatabaseFile, "folderFault">
  | { readonly kind: "redis"; readonly url: string }
  | { readonly kind: "dynamodb" } & DynamoOptions;

/**
 * Opens a store. Remote stores are wrapped in `guardedStore`.
 *
 * @throws {Error} If the store cannot be opened.
 */
export async function openStore(
  choice: StoreChoice,
  { clock, log }: { readonly clock: Clock; readonly log: Log },
): Promise<Store> {
  switch (choice.kind) {
    case "memory":
      return new MemoryStore();
    case "sqlite": {
      const { SqliteStore } = await import("./sqlite.ts");
      return await SqliteStore.open(choice.folder, log, { folderFault: choice.folderFault });
    }
    case "redis": {
      const { RedisStore } = await import("./redis.ts");
      const { guardedStore } = await import("./guarded.ts");
      return guardedStore(await RedisStore.open(choice.url, log), clock);
    }
    case "dynamodb": {
      const { DynamoStore } = await import("./dynamodb.ts");
      const { guardedStore } = await import("./guarded.ts");
      return guardedStore(await DynamoStore.open(choice, log), clock);
    }
  }
  return choice satisfies never;
}
