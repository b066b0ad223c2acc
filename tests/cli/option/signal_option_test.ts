/** Tests how the options of `signal` and the environment configure a server. */

import { deepEqual, equal, rejects, throws } from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { join } from "node:path";
import { CERTIFICATE, CERTIFICATE_KEY } from "../../signaling/test_certificate.ts";
import {
  addressOf,
  identityProviderOf,
  metricsTokenOf,
  rolloutOf,
  storeOf,
  tlsOf,
} from "../../../lib/cli/option/signal_option.ts";

const FLAGS = {
  store: "sqlite",
  table: undefined,
  storeEndpoint: undefined,
  createsTable: false,
  identity: "local",
  identityEndpoint: undefined,
} as const;
const env = (settings: Readonly<Record<string, string>>) => (name: string) => settings[name];

/** A private key that matches no certificate. */
const OTHER_KEY = generateKeyPairSync("ec", {
  namedCurve: "P-256",
  privateKeyEncoding: { type: "pkcs8", format: "pem" },
  publicKeyEncoding: { type: "spki", format: "pem" },
}).privateKey;

Deno.test("only the DynamoDB store needs extra settings, such as a region", () => {
  equal(storeOf(FLAGS, env({})), "sqlite");
  const dynamo = { ...FLAGS, store: "dynamodb" } as const;
  const made = { kind: "dynamodb", region: "eu-west-1", createsTable: false } as const;
  const region = { AWS_REGION: "eu-west-1" };
  deepEqual(storeOf(dynamo, env(region)), { ...made, table: "sleap-rtc-rooms" });
  const named = { ...region, SLEAP_RTC_DYNAMODB_TABLE: "rooms" };
  deepEqual(storeOf(dynamo, env(named)), { ...made, table: "rooms" });
  const endpoint = "http://127.0.0.1:4567";
  deepEqual(storeOf({ ...dynamo, table: "t", storeEndpoint: `${endpoint}/` }, env(named)), {
    ...made,
    table: "t",
    endpoint,
  });
  throws(() => storeOf(dynamo, env({})), /needs a valid region. Set AWS_REGION/);
  throws(() => storeOf(dynamo, env({ AWS_REGION: "../x" })), /needs a valid region/);
});

Deno.test("Cognito needs a pool and its client", () => {
  equal(identityProviderOf(FLAGS, env({})), undefined);
  const cognito = { ...FLAGS, identity: "cognito" } as const;
  const pool = { COGNITO_USER_POOL_ID: "eu-west-1_AbCdEfGhI" };
  deepEqual(identityProviderOf(cognito, env({ ...pool, COGNITO_APP_CLIENT_ID: "app" })), {
    kind: "cognito",
    userPoolId: "eu-west-1_AbCdEfGhI",
    region: "eu-west-1",
    clientId: "app",
  });
  throws(() => identityProviderOf(cognito, env({})), /No Cognito user pool/);
  throws(() => identityProviderOf(cognito, env(pool)), /Set COGNITO_APP_CLIENT_ID/);
});

Deno.test("the mesh is on unless ENABLE_ROOM_REGISTRY is a recognized false value", () => {
  for (const [word, isEnabled] of [["true", true], ["1", true], ["False", false], ["off", false]]) {
    const { isEnabled: found } = rolloutOf(50, env({ ENABLE_ROOM_REGISTRY: String(word) }));
    equal(found, isEnabled, String(word));
  }
  deepEqual(rolloutOf(10, env({})), { isEnabled: true, percent: 10 });
  throws(() => rolloutOf(10, env({ ENABLE_ROOM_REGISTRY: "maybe" })), /is "maybe"/);
});

Deno.test("TLS needs a certificate and its matching key, both in PEM", async () => {
  const folder = await Deno.makeTempDir();
  try {
    const file = join(folder, "cert.pem");
    const tlsKey = join(folder, "absent.pem");
    const keyFile = join(folder, "key.pem");
    await Deno.writeTextFile(file, CERTIFICATE);
    await Deno.writeTextFile(keyFile, CERTIFICATE_KEY);
    equal(await tlsOf({ tlsCert: undefined, tlsKey: undefined }), undefined);
    deepEqual(await tlsOf({ tlsCert: file, tlsKey: keyFile }), {
      cert: CERTIFICATE,
      key: CERTIFICATE_KEY,
    });
    await rejects(tlsOf({ tlsCert: file, tlsKey: file }), /a private key. Check --tls-key/);
    await rejects(
      tlsOf({ tlsCert: keyFile, tlsKey: keyFile }),
      /a certificate. Check --tls-cert/,
    );
    await Deno.writeTextFile(keyFile, OTHER_KEY);
    await rejects(
      tlsOf({ tlsCert: file, tlsKey: keyFile }),
      /does not belong to the certificate/,
    );
    await rejects(
      tlsOf({ tlsCert: file, tlsKey: undefined }),
      /--tls-cert also needs --tls-key/,
    );
    await rejects(
      tlsOf({ tlsCert: undefined, tlsKey: file }),
      /--tls-key also needs --tls-cert/,
    );
    await rejects(tlsOf({ tlsCert: file, tlsKey }), /--tls-key .* does not exist/);
    await Deno.writeTextFile(tlsKey, "no key");
    await rejects(tlsOf({ tlsCert: file, tlsKey }), /is not a PEM file/);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("an address must be an HTTP(S) URL, and loses its trailing slash", () => {
  equal(addressOf("--public-url", "https://lab.example.org/"), "https://lab.example.org");
  for (const text of ["lab", "ftp://lab", ""]) {
    throws(() => addressOf("--public-url", text), /--public-url: Give an address/);
  }
});

Deno.test("the metrics token must be one long word, and an invalid one is not echoed", async () => {
  const folder = await Deno.makeTempDir();
  const file = join(folder, "metrics.token");
  try {
    equal(await metricsTokenOf(undefined), undefined);
    await Deno.writeTextFile(file, "0123456789abcdef\n");
    equal(await metricsTokenOf(file), "0123456789abcdef");
    await Deno.writeTextFile(file, "hunter2\n");
    await rejects(metricsTokenOf(file), /one word of 16 to 512 characters/);
    await rejects(metricsTokenOf(join(folder, "none")), /--metrics-token-file .* does not exist/);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("a cluster needs a shared store", () => {
  const url = "redis://db";
  deepEqual(storeOf({ ...FLAGS, store: undefined }, env({}), url), { kind: "redis", url });
  equal(storeOf({ ...FLAGS, store: undefined }, env({})), "sqlite");
  for (const store of ["sqlite", "memory"] as const) {
    throws(() => storeOf({ ...FLAGS, store }, env({}), url), /cannot share a \w+ store/);
  }
  throws(() => storeOf({ ...FLAGS, store: "redis" }, env({})), /Add --cluster/);
});
