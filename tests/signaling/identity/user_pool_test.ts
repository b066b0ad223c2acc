/** Tests how the check of an app client reads Cognito's refusals, against a local stand-in. */

import { rejects } from "node:assert/strict";
import { CognitoPool } from "../../../signaling/identity/user_pool.ts";

const CLIENT = "1example23456789";
/** With these, the SDK looks for no credentials of its own. */
const VARIABLES = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"];

async function checkClient(message: string): Promise<void> {
  await using stack = new AsyncDisposableStack();
  for (const name of VARIABLES.filter((one) => !Deno.env.has(one))) {
    Deno.env.set(name, "unused");
    stack.defer(() => Deno.env.delete(name));
  }
  const server = stack.use(Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => Response.json({ __type: "NotAuthorizedException", message }, { status: 400 }),
  ));
  const endpoint = `http://127.0.0.1:${server.addr.port}`;
  const pool = new CognitoPool({
    region: "eu-west-1",
    userPoolId: "eu-west-1_Fake",
    endpoint,
    attemptsMax: 3,
  });
  stack.defer(() => pool.close());
  await pool.checkClient(CLIENT, "nobody");
}

Deno.test("an app client with a secret is unusable, and one that hides its users is not", async () => {
  await checkClient("Incorrect username or password.");
  await rejects(
    checkClient(`Client ${CLIENT} is configured with secret but SECRET_HASH was not received`),
    /app client 1example23456789 has a secret/,
  );
});
