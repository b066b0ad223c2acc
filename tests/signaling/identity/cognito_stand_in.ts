/** Runs `cognito-local` as a user pool, in its own process and folder. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import {
  AdminCreateUserCommand,
  CognitoIdentityProviderClient,
  CreateUserPoolClientCommand,
  CreateUserPoolCommand,
  ListUsersCommand,
} from "@aws-sdk/client-cognito-identity-provider";
import { DOWNLOAD_VARIABLES } from "../../support/isolation.ts";
import { LONG_HANG_MS } from "../../suites/system/harness/condition.ts";
import { useDummyCredentials } from "../aws_credentials.ts";

/**
 * Kept out of `deno.json`, so that users do not download its 100 MB. A separate lock file pins its
 * dependencies.
 */
const PACKAGE = "npm:cognito-local@5.3.0";
const LOCK = fileURLToPath(new URL("./cognito_local.lock", import.meta.url));

/** A running user pool. */
export interface CognitoStandIn {
  readonly region: string;
  readonly endpoint: string;
  readonly userPoolId: string;
  readonly clientId: string;
  usernames(): Promise<string[]>;
  /** Creates a user that is not anonymous. */
  addPerson(username: string, attributes?: readonly string[]): Promise<void>;
  /** Sets every user's creation and modification time to `date`, and restarts the pool. */
  makeAllOf(date: Date): Promise<void>;
  stop(): Promise<void>;
}

function freePort(): number {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = listener.addr;
  listener.close();
  return port;
}

async function untilHealthy(endpoint: string, process: Deno.ChildProcess): Promise<void> {
  let ending: string | undefined;
  process.status.then(({ code }) => ending = `cognito-local ended with ${code} before it answered`);
  const deadline = performance.now() + LONG_HANG_MS;
  for (;;) {
    try {
      const response = await fetch(`${endpoint}/health`);
      await response.body?.cancel();
      if (response.ok) return;
    } catch (error) {
      if (ending !== undefined) throw new Error(ending, { cause: error });
      if (performance.now() > deadline) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

/** Starts the pool, and sets dummy AWS credentials for this process. */
export async function startCognito(): Promise<CognitoStandIn> {
  useDummyCredentials();
  const folder = await Deno.makeTempDir();
  await Deno.mkdir(join(folder, ".cognito"));
  // By default, cognito-local requires email addresses as names, whatever the pool's settings.
  const config = { UserPoolDefaults: { UsernameAttributes: [] } };
  await Deno.writeTextFile(join(folder, ".cognito", "config.json"), JSON.stringify(config));
  const port = freePort();
  const spawn = () =>
    new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", "--no-config", "--lock", LOCK, "--frozen", PACKAGE],
      cwd: folder,
      env: { ...DOWNLOAD_VARIABLES, HOST: "127.0.0.1", PORT: String(port) },
      stdin: "null",
      stdout: "null",
      stderr: "null",
    }).spawn();
  let process = spawn();
  const kill = async () => {
    try {
      process.kill("SIGKILL");
    } catch (error) {
      // The process has already exited.
      if (!(error instanceof TypeError)) throw error;
    }
    await process.status;
  };
  const endpoint = `http://127.0.0.1:${port}`;
  const client = new CognitoIdentityProviderClient({ region: "local", endpoint });
  const stop = async () => {
    client.destroy();
    await kill();
    await Deno.remove(folder, { recursive: true });
  };
  try {
    await untilHealthy(endpoint, process);
    const { UserPool } = await client.send(
      new CreateUserPoolCommand({ PoolName: "lab" }),
    );
    const UserPoolId = UserPool?.Id;
    const { UserPoolClient } = await client.send(
      new CreateUserPoolClientCommand({ UserPoolId, ClientName: "sleap-rtc" }),
    );
    const clientId = UserPoolClient?.ClientId;
    assert(UserPoolId !== undefined && clientId !== undefined);
    return {
      region: "local",
      endpoint,
      userPoolId: UserPoolId,
      clientId,
      usernames: async () => {
        const { Users } = await client.send(new ListUsersCommand({ UserPoolId }));
        return (Users ?? []).map(({ Username }) => Username ?? "").sort();
      },
      addPerson: async (Username, attributes = []) => {
        const UserAttributes = attributes.map((Name) => ({ Name, Value: "x" }));
        await client.send(
          new AdminCreateUserCommand({
            UserPoolId,
            Username,
            UserAttributes,
            MessageAction: "SUPPRESS",
          }),
        );
      },
      makeAllOf: async (date) => {
        await kill();
        const file = join(folder, ".cognito", "db", `${UserPoolId}.json`);
        const text = await Deno.readTextFile(file);
        const dates = /("User(?:Create|LastModified)Date": )"[^"]*"/g;
        await Deno.writeTextFile(file, text.replace(dates, `$1"${date.toISOString()}"`));
        process = spawn();
        await untilHealthy(endpoint, process);
      },
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}
