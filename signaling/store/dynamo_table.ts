/**
 * Finds or creates the DynamoDB table for rooms. This is the only importer of the AWS SDK's
 * DynamoDB client.
 */

import {
  ConditionalCheckFailedException,
  CreateTableCommand,
  DescribeTableCommand,
  DynamoDBClient,
  ResourceInUseException,
  ResourceNotFoundException,
  type TableDescription,
} from "@aws-sdk/client-dynamodb";
import { addMs, instant, SECOND_MS } from "../../lib/base/time.ts";
import { awsHandlerOptions, proxyAdvice } from "./aws_connection.ts";
import { SetupError } from "./setup_error.ts";
import { StoreThrottled, StoreUnavailable } from "./store.ts";

export interface DynamoOptions {
  readonly table: string;
  readonly region: string;
  /** Overrides the region's default AWS endpoint. */
  readonly endpoint?: string;
  /** Whether to create a missing table. That costs money, so it is an error by default. */
  readonly createsTable: boolean;
}

/** The table's only key. */
export const KEY = "room_id";

/** Connection timeout. Higher: distant regions work. Lower: a dead network is reported sooner. */
const CONNECT_MS_MAX = 500;
/** Response timeout. Higher: slow responses succeed. Lower: requests fail sooner in an outage. */
const RESPONSE_MS_MAX = SECOND_MS;
/**
 * Attempts per call, including the first. Higher: more faults are survived, but failures take
 * longer.
 */
const ATTEMPTS_MAX = 2;
/** The retry delay after a failure. Lower: more load on a service that is already down. */
const RETRY_AFTER_MS = 2 * SECOND_MS;
/** How long to wait for a new table to become active. It usually takes about 10 s. */
const TABLE_MS_MAX = 60 * SECOND_MS;
const TABLE_POLL_MS = 200;

const THROTTLED: ReadonlySet<string> = new Set([
  "ProvisionedThroughputExceededException",
  "RequestLimitExceeded",
  "ThrottlingException",
]);

/**
 * Opens the table, creating it if allowed. Credentials come from the AWS SDK's default chain. The
 * caller must destroy the client.
 *
 * @throws {StoreUnavailable} If DynamoDB does not respond, or refuses.
 * @throws {SetupError} If the table is missing and may not be created, or has other keys.
 */
export async function openTable(options: DynamoOptions): Promise<DynamoDBClient> {
  const { region, endpoint } = options;
  const client = new DynamoDBClient({
    region,
    ...(endpoint === undefined ? {} : { endpoint }),
    maxAttempts: ATTEMPTS_MAX,
    requestHandler: awsHandlerOptions({ connectMs: CONNECT_MS_MAX, responseMs: RESPONSE_MS_MAX }),
  });
  try {
    await untilActive(client, options);
    return client;
  } catch (error) {
    client.destroy();
    throw error;
  }
}

/** Whether a conditional write failed its condition. */
export function isRefusedCondition(error: unknown): boolean {
  return error instanceof ConditionalCheckFailedException;
}

/** Whether a write would take an item beyond 400 KB. DynamoDB has no separate code for that. */
export function isItemTooLarge(error: unknown): boolean {
  return error instanceof Error && error.name === "ValidationException" &&
    /Item size .*exceeded the maximum/.test(error.message);
}

/** Whether a request failed because DynamoDB throttled it, or did not answer it in time. */
export function isOverloaded(error: unknown): boolean {
  return error instanceof StoreThrottled ||
    (error instanceof Error && error.cause instanceof Error && error.cause.name === "TimeoutError");
}

/** Wraps the error of a failed request. */
export function unavailable(cause: unknown): StoreUnavailable {
  if (cause instanceof Error && THROTTLED.has(cause.name)) {
    const text = "DynamoDB is throttling requests. If this lasts, raise the table's capacity.";
    return new StoreThrottled(text, { cause, retryAfterMs: RETRY_AFTER_MS });
  }
  const message =
    "The DynamoDB request failed. Check the network, the region, the credentials and the table.";
  return new StoreUnavailable(message + proxyAdvice(), { cause, retryAfterMs: RETRY_AFTER_MS });
}

async function untilActive(client: DynamoDBClient, options: DynamoOptions): Promise<void> {
  const { table, createsTable } = options;
  const deadline = addMs(instant(performance.now()), TABLE_MS_MAX);
  for (let isMade = false; instant(performance.now()) < deadline;) {
    const found = await describe(client, table);
    if (found === undefined) {
      if (!createsTable) {
        throw new SetupError(
          `DynamoDB table ${table} not found in ${options.region}. ` +
            `Create it with the string key ${KEY}, or let the server create it.`,
        );
      }
      if (!isMade) await createTable(client, table);
      isMade = true;
    } else {
      const keys = (found.KeySchema ?? []).map(({ AttributeName }) => AttributeName);
      if (keys.length !== 1 || keys[0] !== KEY) {
        throw new SetupError(
          `Table ${table} must have the single key ${KEY}, but it has ${keys.join(" and ")}. ` +
            "Use a separate table for this server.",
        );
      }
      if (found.TableStatus === "ACTIVE" || found.TableStatus === "UPDATING") return;
    }
    await new Promise((resolve) => setTimeout(resolve, TABLE_POLL_MS));
  }
  throw new StoreUnavailable(
    `Table ${table} did not become active within ${TABLE_MS_MAX / SECOND_MS} s`,
    { retryAfterMs: RETRY_AFTER_MS },
  );
}

async function describe(
  client: DynamoDBClient,
  table: string,
): Promise<TableDescription | undefined> {
  try {
    return (await client.send(new DescribeTableCommand({ TableName: table }))).Table;
  } catch (error) {
    if (error instanceof ResourceNotFoundException) return undefined;
    throw unavailable(error);
  }
}

async function createTable(client: DynamoDBClient, table: string): Promise<void> {
  try {
    await client.send(
      new CreateTableCommand({
        TableName: table,
        KeySchema: [{ AttributeName: KEY, KeyType: "HASH" }],
        AttributeDefinitions: [{ AttributeName: KEY, AttributeType: "S" }],
        BillingMode: "PAY_PER_REQUEST",
      }),
    );
  } catch (error) {
    // Another server may have created the table first.
    if (!(error instanceof ResourceInUseException)) throw unavailable(error);
  }
}
