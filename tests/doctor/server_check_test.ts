/** Tests that `doctor` names each kind of fault on the way to a server. */

import { deepEqual, match } from "node:assert/strict";
import { HOUR_MS, MINUTE_MS } from "../../lib/base/time.ts";
import type { Finding } from "../../lib/doctor/finding.ts";
import { checkServer } from "../../lib/doctor/server_check.ts";
import { AUTHORITY, CERTIFICATE, CERTIFICATE_KEY } from "../signaling/test_certificate.ts";

const { signal } = new AbortController();
/** A DNS label has at most 63 characters, so the lookup fails without asking a name server. */
const UNKNOWN_HOST = `${"x".repeat(64)}.invalid`;

async function findingsAt(server: string, authority?: string): Promise<Finding[]> {
  const room = authority === undefined ? { server } : { server, authority };
  return await Array.fromAsync(checkServer({ room, signal, answerMs: 2 * MINUTE_MS }));
}

/** Asserts each finding's level and part, such as `ok server`, and its text. */
function assertFound(findings: readonly Finding[], ...wanted: [what: string, says: RegExp][]) {
  deepEqual(findings.map(({ result, part }) => `${result} ${part}`), wanted.map(([what]) => what));
  for (const [index, [, says]] of wanted.entries()) {
    const finding = findings[index];
    match(
      finding?.result === "ok" ? finding.message : `${finding?.message}; ${finding?.next}`,
      says,
    );
  }
}

/** A server that answers everything with `body`. */
async function answering(
  body: unknown,
  check: (port: number) => Promise<void>,
  tls = {},
): Promise<void> {
  const options = { hostname: "127.0.0.1", port: 0, onListen: () => {}, ...tls };
  await using server = Deno.serve(options, () => Response.json(body));
  await check(server.addr.port);
}

const health = (aheadMs: number) => ({
  status: "ok",
  version: "0.0.9",
  timestamp: new Date(Date.now() + aheadMs).toISOString(),
});

Deno.test("doctor: an unknown host name", async () => {
  assertFound(
    await findingsAt(`http://${UNKNOWN_HOST}:8080`),
    ["error server", /Cannot find the host x+\.invalid \(DNS lookup failed\); check the name/],
  );
});

Deno.test("doctor: a machine where nothing listens", async () => {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = listener.addr;
  listener.close();
  assertFound(
    await findingsAt(`http://127.0.0.1:${port}`),
    ["error server", /nothing is listening on port \d+; run `sleap-rtc signal` on that computer/],
  );
});

Deno.test("doctor: something else at the server's address", () =>
  answering({ hello: "world" }, async (port) => {
    assertFound(
      await findingsAt(`http://127.0.0.1:${port}`),
      [
        "error server",
        /is not a sleap-rtc signaling server; check the address in your invite/,
      ],
    );
  }));

Deno.test("doctor: a certificate that is not trusted, and one that is", () =>
  answering(health(0), async (port) => {
    const server = `https://localhost:${port}`;
    assertFound(
      await findingsAt(server),
      ["error server", /a certificate from an untrusted authority; .*--ca FILE/],
    );
    assertFound(
      await findingsAt(server, AUTHORITY),
      ["ok server", /responded in .* \(version 0\.0\.9, this computer has /],
    );
    assertFound(
      await findingsAt(`http://localhost:${port}`),
      ["error server", /probably uses TLS; begin its address with https/],
    );
  }, { cert: CERTIFICATE, key: CERTIFICATE_KEY }));

Deno.test("doctor: a clock that is wrong", () =>
  answering(health(-2 * HOUR_MS), async (port) => {
    assertFound(
      await findingsAt(`http://127.0.0.1:${port}`),
      ["ok server", /responded/],
      ["warning clock", /clock is 2h ahead of the server's; correct the clock/],
    );
  }));

Deno.test("doctor: an unreachable address", async () => {
  // Connecting to the broadcast address fails immediately, without waiting for a timeout.
  assertFound(
    await findingsAt("http://255.255.255.255:8080"),
    ["error server", /is not responding on port 8080; check that it is running and that firewalls/],
  );
});

Deno.test("doctor: a server that closes the connection without answering", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const hangingUp = (async () => {
    for await (const connection of listener) connection.close();
  })();
  assertFound(
    await findingsAt(`http://127.0.0.1:${listener.addr.port}`),
    ["error server", /but received no response; check whether the server is frozen/],
  );
  listener.close();
  await hangingUp;
});

Deno.test("doctor: an unreachable proxy", async () => {
  const before = Deno.env.get("HTTP_PROXY");
  Deno.env.set("HTTP_PROXY", `http://${UNKNOWN_HOST}:3128`);
  try {
    assertFound(
      await findingsAt("http://lab.example.org:8080"),
      [
        "error server",
        /Cannot reach the proxy: Cannot find the host .*; check that HTTPS_PROXY, HTTP_PROXY/,
      ],
    );
  } finally {
    if (before === undefined) Deno.env.delete("HTTP_PROXY");
    else Deno.env.set("HTTP_PROXY", before);
  }
});
