/**
 * Stores rooms in DynamoDB, for several servers or one without a disk. This is the only importer of
 * the AWS SDK's document client, so load it lazily with `import()`.
 */

import { setTimeout as delay } from "node:timers/promises";
import {
  DeleteCommand,
  DynamoDBDocumentClient,
  GetCommand,
  PutCommand,
  ScanCommand,
  type ScanCommandOutput,
  UpdateCommand,
  type UpdateCommandInput,
} from "@aws-sdk/lib-dynamodb";
import { z } from "zod";
import { type Backoff, fullJitterMs } from "../../lib/base/backoff.ts";
import { causeChain } from "../../lib/base/failure.ts";
import type { RoomId } from "../../lib/base/id.ts";
import { type Log, SILENT_LOG } from "../../lib/base/log.ts";
import { SECOND_MS } from "../../lib/base/time.ts";
import { roomIdSchema } from "../../lib/protocol/name/name.ts";
import {
  type DynamoOptions,
  isItemTooLarge,
  isOverloaded,
  isRefusedCondition,
  KEY,
  openTable,
  unavailable,
} from "./dynamo_table.ts";
import { type CountedRoom, RoomCensus } from "./room_census.ts";
import { SetupError } from "./setup_error.ts";
import {
  IGNORE_EXPIRY,
  MembersFull,
  type Renewal,
  type ServerHeartbeat,
  serverHeartbeatSchema,
  type Store,
  type StoredRoom,
  storedRoomSchema,
  StoreThrottled,
  UnreadableRoom,
} from "./store.ts";

/** Pages of 1 MB per count or sweep, with about 3,000 rooms each. Higher: sweeps cost more. */
const PAGES_MAX = 100;
/** Timeout for one such page. Lower: a large or busy table can never be listed. */
const PAGE_MS_MAX = 60 * SECOND_MS;
/** Items in the first page at startup, where one room of ours is enough. */
const SAMPLE_ITEMS = 10;
/** Retries of a throttled step of a scan or a sweep, which would otherwise have to start over. */
const THROTTLED_RETRIES_MAX = 6;
const THROTTLED_BACKOFF: Backoff = {
  floorMs: SECOND_MS,
  baseMs: 4 * SECOND_MS,
  capMs: 60 * SECOND_MS,
};
/** Failed deletions that end a sweep. Higher: a sweep continues for longer while DynamoDB is down. */
const SWEEP_FAILURES_MAX = 10;

/** The expiry, in Unix seconds. */
const EXPIRY = "kept_until";
/**
 * The expiry in a room of an earlier release, until it is renewed. Those releases set the table's time to
 * live to this attribute, so DynamoDB deletes by it even while the servers are down.
 */
const OLD_EXPIRY = "expires_at";
/** A permanent room has neither attribute. */
const EXPIRED = `(${OLD_EXPIRY} <= :now OR ${EXPIRY} <= :now)`;
/** The key of the heartbeat's item, which is no valid room ID. */
const HEARTBEAT_KEY = "server heartbeat";

/** A room of ours. The Python server's rooms have no `owner`. */
const ownItemSchema = z.object({
  [KEY]: roomIdSchema,
  owner: z.string(),
  [OLD_EXPIRY]: z.number().nullable().default(null),
  [EXPIRY]: z.number().optional(),
});

type Item = Record<string, unknown>;

export class DynamoStore implements Store {
  readonly #documents: DynamoDBDocumentClient;
  readonly #table: string;
  /** DynamoDB charges for a count as for reading every item. */
  readonly #census = new RoomCensus(() => this.#listRooms());
  readonly #closed = new AbortController();

  private constructor(documents: DynamoDBDocumentClient, table: string) {
    this.#documents = documents;
    this.#table = table;
  }

  /**
   * Opens the table, creating it if allowed.
   *
   * @throws {StoreUnavailable} If DynamoDB does not respond, or refuses.
   * @throws {Error} If the table is missing and may not be created, or belongs to another program.
   */
  static async open(options: DynamoOptions, log: Log = SILENT_LOG): Promise<DynamoStore> {
    const client = await openTable(options);
    const store = new DynamoStore(DynamoDBDocumentClient.from(client), options.table);
    try {
      await store.#refuseForeignTable();
    } catch (error) {
      if (!isOverloaded(error)) {
        await store.close();
        throw error;
      }
      // The check only catches a mistake early: another program's items are never swept.
      log.write("warning", "The table is too busy to check that it is not another program's", {
        error: causeChain(error),
      });
    }
    return store;
  }

  async createRoom(room: StoredRoom, nowSeconds: number): Promise<boolean> {
    // DynamoDB's strings are UTF-8, which has no form for half of a surrogate pair.
    const { expires_at, ...rest } = { ...room, name: room.name.toWellFormed() };
    const isCreated = await ifConditionHolds(this.#documents.send(
      new PutCommand({
        TableName: this.#table,
        Item: expires_at === null ? rest : { ...rest, [EXPIRY]: expires_at },
        // The SDK retries after a lost response, and the retry then finds this same room.
        ConditionExpression: `attribute_not_exists(${KEY}) OR ${EXPIRED} OR ` +
          "(token_key = :token_key AND #owner = :owner AND created_at = :created_at)",
        ExpressionAttributeNames: { "#owner": "owner" },
        ExpressionAttributeValues: {
          ":now": nowSeconds,
          ":token_key": room.token_key,
          ":owner": room.owner,
          ":created_at": room.created_at,
        },
      }),
    )) !== undefined;
    if (isCreated) this.#census.record(room.room_id, room);
    return isCreated;
  }

  async findRoom(roomId: RoomId, nowSeconds: number): Promise<StoredRoom | undefined> {
    const { Item } = await orUnavailable(this.#documents.send(
      new GetCommand({ TableName: this.#table, Key: { [KEY]: roomId }, ConsistentRead: true }),
    ));
    const room = Item === undefined ? undefined : this.#read(Item);
    return room === undefined || (room.expires_at ?? Infinity) <= nowSeconds ? undefined : room;
  }

  async extendRoom(
    roomId: RoomId,
    renewal: Renewal,
    nowSeconds: number,
  ): Promise<StoredRoom | undefined> {
    return await this.findRoom(roomId, nowSeconds) && await this.renewRoom(roomId, renewal);
  }

  async renewRoom(roomId: RoomId, renewal: Renewal): Promise<StoredRoom | undefined> {
    return await this.#update(roomId, {
      UpdateExpression: `SET ${EXPIRY} = :until, ttl_seconds = :ttl REMOVE ${OLD_EXPIRY}`,
      ConditionExpression: `(${EXPIRY} <= :until OR ${OLD_EXPIRY} <= :until) AND ` +
        "(attribute_not_exists(ttl_seconds) OR ttl_seconds <= :ttl)",
      ExpressionAttributeValues: { ":until": renewal.expires_at, ":ttl": renewal.ttl_seconds },
    }) ?? await this.#raiseSeparately(roomId, renewal);
  }

  /** An update cannot compute a maximum, so each attribute is raised by a conditional write. */
  async #raiseSeparately(roomId: RoomId, renewal: Renewal): Promise<StoredRoom | undefined> {
    await this.#update(roomId, {
      UpdateExpression: "SET ttl_seconds = :ttl",
      ConditionExpression: `(attribute_exists(${EXPIRY}) OR attribute_exists(${OLD_EXPIRY})) AND ` +
        "(attribute_not_exists(ttl_seconds) OR ttl_seconds < :ttl)",
      ExpressionAttributeValues: { ":ttl": renewal.ttl_seconds },
    });
    const ExpressionAttributeValues = { ":until": renewal.expires_at };
    return await this.#update(roomId, {
      UpdateExpression: `SET ${EXPIRY} = :until REMOVE ${OLD_EXPIRY}`,
      ConditionExpression: `${EXPIRY} <= :until OR ${OLD_EXPIRY} <= :until`,
      ExpressionAttributeValues,
    }) ?? await this.#update(roomId, {
      UpdateExpression: `SET ${EXPIRY} = ${OLD_EXPIRY} REMOVE ${OLD_EXPIRY}`,
      ConditionExpression: `${OLD_EXPIRY} > :until`,
      ExpressionAttributeValues,
    }) ?? await this.findRoom(roomId, IGNORE_EXPIRY);
  }

  async makePermanent(roomId: RoomId): Promise<boolean> {
    return await this.#update(roomId, {
      UpdateExpression: `REMOVE ${EXPIRY}, ${OLD_EXPIRY}, ttl_seconds`,
      ConditionExpression: `attribute_exists(${KEY})`,
    }) !== undefined;
  }

  async expiringRoomIds(nowSeconds: number): Promise<RoomId[]> {
    return [...await this.#census.refresh()]
      .flatMap(([roomId, { expires_at }]) => (expires_at ?? 0) > nowSeconds ? roomId : []);
  }

  async readHeartbeat(): Promise<ServerHeartbeat | undefined> {
    const Key = { [KEY]: HEARTBEAT_KEY };
    const { Item } = await orUnavailable(this.#documents.send(
      new GetCommand({ TableName: this.#table, Key, ConsistentRead: true }),
    ));
    return serverHeartbeatSchema.optional().parse(Item);
  }

  async writeHeartbeat(heartbeat: ServerHeartbeat): Promise<void> {
    // Earlier releases take an item without an owner for another program's.
    const Item = { [KEY]: HEARTBEAT_KEY, owner: HEARTBEAT_KEY, ...heartbeat };
    await orUnavailable(this.#documents.send(new PutCommand({ TableName: this.#table, Item })));
  }

  async replaceMembers(roomId: RoomId, members: string, before: string): Promise<boolean> {
    return await ifConditionHolds(this.#documents.send(
      new UpdateCommand({
        TableName: this.#table,
        Key: { [KEY]: roomId },
        UpdateExpression: "SET #members = :members",
        ConditionExpression: "#members = :before",
        ExpressionAttributeNames: { "#members": "members" },
        ExpressionAttributeValues: { ":members": members, ":before": before },
      }),
    )) !== undefined;
  }

  async readContacts(roomId: RoomId): Promise<string | undefined> {
    const { Item } = await orUnavailable(this.#documents.send(
      new GetCommand({ TableName: this.#table, Key: { [KEY]: roomId }, ConsistentRead: true }),
    ));
    return Item && z.string().default("").parse(Item["contacts"]);
  }

  async replaceContacts(roomId: RoomId, contacts: string, before: string): Promise<boolean> {
    const isFirst = before === "";
    return await this.#update(roomId, {
      UpdateExpression: "SET contacts = :contacts",
      ConditionExpression: isFirst
        ? `attribute_exists(${KEY}) AND attribute_not_exists(contacts)`
        : "contacts = :before",
      ExpressionAttributeValues: { ":contacts": contacts, ...(!isFirst && { ":before": before }) },
    }) !== undefined;
  }

  async replaceTokenHash(roomId: RoomId, hash: string, key: string): Promise<void> {
    await ifConditionHolds(this.#documents.send(
      new UpdateCommand({
        TableName: this.#table,
        Key: { [KEY]: roomId },
        UpdateExpression:
          "SET token_key = :key, #members = if_not_exists(#members, :none) REMOVE token_hash",
        ConditionExpression: "token_hash = :hash OR token_key = :hash",
        ExpressionAttributeNames: { "#members": "members" },
        ExpressionAttributeValues: { ":key": key, ":hash": hash, ":none": "" },
      }),
    ));
  }

  async deleteRoom(roomId: RoomId): Promise<boolean> {
    const { Attributes } = await orUnavailable(this.#documents.send(
      new DeleteCommand({
        TableName: this.#table,
        Key: { [KEY]: roomId },
        ReturnValues: "ALL_OLD",
      }),
    ));
    this.#census.record(roomId, undefined);
    return Attributes !== undefined;
  }

  countRooms(nowSeconds: number, owner?: string, ageSecondsMax?: number): Promise<number> {
    return this.#census.count(nowSeconds, owner, ageSecondsMax);
  }

  async sweepExpired(nowSeconds: number): Promise<number> {
    let count = 0;
    const failures: unknown[] = [];
    for (const [roomId, { expires_at }] of await this.#census.refresh()) {
      if ((expires_at ?? Infinity) > nowSeconds) continue;
      if (failures.length >= SWEEP_FAILURES_MAX || this.#closed.signal.aborted) break;
      try {
        if (await this.#retryThrottled(() => this.#deleteExpired(roomId, nowSeconds))) count++;
      } catch (error) {
        failures.push(error);
      }
    }
    if (failures.length > 0) throw failures[0];
    return count;
  }

  async ping(): Promise<void> {
    await orUnavailable(this.#documents.send(
      new GetCommand({ TableName: this.#table, Key: { [KEY]: "ping" } }),
    ));
  }

  close(): Promise<void> {
    this.#closed.abort();
    this.#documents.destroy();
    return Promise.resolve();
  }

  /** This server or another may have extended the room since the scan. */
  async #deleteExpired(roomId: RoomId, nowSeconds: number): Promise<boolean> {
    const removed = await ifConditionHolds(this.#documents.send(
      new DeleteCommand({
        TableName: this.#table,
        Key: { [KEY]: roomId },
        ConditionExpression: EXPIRED,
        ExpressionAttributeValues: { ":now": nowSeconds },
      }),
    ));
    if (removed !== undefined) this.#census.record(roomId, undefined);
    return removed !== undefined;
  }

  /** The SDK's own retries cannot be cancelled while they wait, so they would outlive the store. */
  async #retryThrottled<T>(request: () => Promise<T>): Promise<T> {
    const { signal } = this.#closed;
    for (let attempt = 0;; attempt++) {
      try {
        return await request();
      } catch (error) {
        if (!(error instanceof StoreThrottled) || attempt >= THROTTLED_RETRIES_MAX) throw error;
        const delayMs = fullJitterMs(attempt, THROTTLED_BACKOFF, { next: Math.random });
        await delay(delayMs, undefined, { signal });
      }
    }
  }

  /** Returns the updated room, or `undefined` if the condition does not hold. */
  async #update(
    roomId: RoomId,
    update: Omit<UpdateCommandInput, "TableName" | "Key">,
  ): Promise<StoredRoom | undefined> {
    const place = { TableName: this.#table, Key: { [KEY]: roomId } };
    const updated = await ifConditionHolds(this.#documents.send(
      new UpdateCommand({ ...place, ...update, ReturnValues: "ALL_NEW" }),
    ));
    if (updated?.Attributes === undefined) return undefined;
    const room = this.#read(updated.Attributes);
    this.#census.record(roomId, room);
    return room;
  }

  /** A table that also has rooms of ours is accepted, so that those stay usable. */
  async #refuseForeignTable(): Promise<void> {
    let isEmpty = true;
    const items = scan((start) => this.#readPage(start, start ? {} : { itemsMax: SAMPLE_ITEMS }));
    for await (const item of items) {
      if (ownItemSchema.safeParse(item).success) return;
      isEmpty &&= item[KEY] === HEARTBEAT_KEY;
    }
    if (isEmpty) return;
    throw new SetupError(
      `Table ${this.#table} holds another program's items, such as the Python server's rooms. ` +
        "Use a separate table for this server.",
    );
  }

  async #listRooms(): Promise<Map<RoomId, CountedRoom>> {
    const rooms = new Map<RoomId, CountedRoom>();
    const items = scan((start) =>
      this.#retryThrottled(() => this.#readPage(start, { timeoutMs: PAGE_MS_MAX }))
    );
    for await (const item of items) {
      const { data: room } = ownItemSchema.safeParse(item);
      if (room === undefined) continue;
      rooms.set(room[KEY], { owner: room.owner, expires_at: room[EXPIRY] ?? room[OLD_EXPIRY] });
    }
    return rooms;
  }

  /** Reads the key, owner and expiry of the items after `start`. */
  #readPage(
    start: Item | undefined,
    { itemsMax, timeoutMs }: { readonly itemsMax?: number; readonly timeoutMs?: number },
  ): Promise<ScanCommandOutput> {
    return orUnavailable(this.#documents.send(
      new ScanCommand({
        TableName: this.#table,
        ConsistentRead: true,
        ProjectionExpression: `${KEY}, #owner, ${OLD_EXPIRY}, ${EXPIRY}`,
        ExpressionAttributeNames: { "#owner": "owner" },
        Limit: itemsMax,
        ...(start === undefined ? {} : { ExclusiveStartKey: start }),
      }),
      {
        abortSignal: this.#closed.signal,
        ...(timeoutMs === undefined ? {} : { requestTimeout: timeoutMs }),
      },
    ));
  }

  #read(item: Item): StoredRoom {
    const room = storedRoomSchema.safeParse({
      expires_at: item[EXPIRY] ?? null,
      token_key: item["token_hash"],
      ...item,
    });
    if (room.success) return room.data;
    throw new UnreadableRoom(
      `Item ${JSON.stringify(item[KEY])} in table ${this.#table} is not a sleap-rtc room. ` +
        "Use a separate table for this server.",
      { cause: room.error },
    );
  }
}

/** Yields the items of every page. */
async function* scan(
  readPage: (start: Item | undefined) => Promise<ScanCommandOutput>,
): AsyncGenerator<Item> {
  let start: Item | undefined;
  for (let page = 0; page < PAGES_MAX; page++) {
    const { Items = [], LastEvaluatedKey } = await readPage(start);
    yield* Items;
    if (LastEvaluatedKey === undefined) return;
    start = LastEvaluatedKey;
  }
}

/** Awaits a request, and reports any failure as `StoreUnavailable`. */
async function orUnavailable<T>(request: Promise<T>): Promise<T> {
  try {
    return await request;
  } catch (cause) {
    throw unavailable(cause);
  }
}

/** Awaits a conditional write. Returns `undefined` if the condition failed. */
async function ifConditionHolds<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (cause) {
    if (isRefusedCondition(cause)) return undefined;
    // Only the list of members can grow that large.
    throw isItemTooLarge(cause) ? new MembersFull(cause) : unavailable(cause);
  }
}
