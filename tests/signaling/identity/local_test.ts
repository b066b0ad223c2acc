/** Tests the built-in identity provider and its key rotation. */

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { DAY_MS, SECOND_MS } from "../../../lib/base/time.ts";
import { LocalIdentity } from "../../../signaling/identity/local.ts";
import { testIdentity } from "../../support/contract/identity_contract.ts";

const START = Date.UTC(2026, 0, 1);

async function inFolder(body: (folder: string) => Promise<void>): Promise<void> {
  const folder = await Deno.makeTempDir();
  try {
    await body(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

testIdentity("local", async () => {
  const folder = await Deno.makeTempDir();
  const time = { wallMs: START };
  return {
    identity: await LocalIdentity.open(folder, { wallMs: () => time.wallMs }, randomBytes),
    time,
    dispose: () => Deno.remove(folder, { recursive: true }),
  };
});

Deno.test("identity local: a sign-in survives a restart, and is invalid on other servers", () =>
  inFolder(async (folder) => {
    const clock = { wallMs: () => START };
    const first = await LocalIdentity.open(folder, clock, randomBytes);
    const { id_token, username } = await first.anonymousSignIn();
    const second = await LocalIdentity.open(folder, clock, randomBytes);
    assert.deepEqual(await second.verify(id_token), { ok: true, subject: username, username });
    await inFolder(async (elsewhere) => {
      const stranger = await LocalIdentity.open(elsewhere, clock, randomBytes);
      assert.equal((await stranger.verify(id_token)).ok, false);
    });
  }));

Deno.test("identity local: the key rotates with age, and old sign-ins stay valid until they expire", () =>
  inFolder(async (folder) => {
    let wallMs = START;
    const clock = { wallMs: () => wallMs };
    const keyName = async () =>
      JSON.parse(await Deno.readTextFile(join(folder, "identity_key.json"))).current.kid;
    const identity = await LocalIdentity.open(folder, clock, randomBytes);
    const firstKey = await keyName();
    wallMs = START + 30 * DAY_MS - SECOND_MS;
    const old = await identity.anonymousSignIn();
    assert.equal(await keyName(), firstKey);
    wallMs = START + 30 * DAY_MS;
    const [young, other] = await Promise.all([
      identity.anonymousSignIn(),
      identity.anonymousSignIn(),
    ]);
    const secondKey = await keyName();
    assert.notEqual(secondKey, firstKey);
    const text = await Deno.readTextFile(join(folder, "identity_key.json"));
    assert.equal(JSON.parse(text).retired.length, 1, "two at once make one key");
    assert.equal(text.match(/"d":/g)?.length, 1, "what signs no more keeps no secret");

    const restarted = await LocalIdentity.open(folder, clock, randomBytes);
    for (const each of [identity, restarted]) {
      for (const signIn of [old, young, other]) {
        const verdict = await each.verify(signIn.id_token);
        assert.deepEqual(verdict, {
          ok: true,
          subject: signIn.username,
          username: signIn.username,
        });
      }
    }
    wallMs = START + 60 * DAY_MS;
    assert.equal((await restarted.verify(old.id_token)).ok, false);
    await restarted.anonymousSignIn();
    await restarted.rotate();
    const ring = JSON.parse(await Deno.readTextFile(join(folder, "identity_key.json")));
    const names = ring.retired.map((key: { kid: string }) => key.kid);
    assert.equal(names.includes(firstKey), false, "its last token has expired");
    assert.equal(names.includes(secondKey), true);
  }));

Deno.test("identity local: a rotation that cannot be saved keeps the old key in use", () =>
  inFolder(async (folder) => {
    const clock = { wallMs: () => START };
    const identity = await LocalIdentity.open(folder, clock, randomBytes);
    // Make the folder temporarily unavailable.
    await Deno.rename(folder, `${folder}-away`);
    await assert.rejects(identity.rotate());
    await Deno.rename(`${folder}-away`, folder);
    const { id_token } = await identity.anonymousSignIn();
    const restarted = await LocalIdentity.open(folder, clock, randomBytes);
    assert.equal((await restarted.verify(id_token)).ok, true);
  }));

Deno.test("identity local: the key file is private, and a corrupt one is reported without its content", () =>
  inFolder(async (folder) => {
    const clock = { wallMs: () => 0 };
    const identity = await LocalIdentity.open(folder, clock, randomBytes);
    const path = join(folder, "identity_key.json");
    const modeOf = async () => ((await Deno.stat(path)).mode ?? 0) & 0o777;
    const created = await modeOf();
    await identity.rotate();
    if (Deno.build.os !== "windows") assert.deepEqual([created, await modeOf()], [0o600, 0o600]);
    await Deno.writeTextFile(path, "secret rubbish");
    await assert.rejects(
      LocalIdentity.open(folder, clock, randomBytes),
      (error) =>
        error instanceof Error && /private Ed25519 keys/.test(error.message) &&
        !error.message.includes("rubbish"),
    );
    if (Deno.build.os === "windows") return;
    await Deno.chmod(path, 0o640);
    await assert.rejects(
      LocalIdentity.open(folder, clock, randomBytes),
      /Other users can access .*\(mode 640\)\. Run `chmod 600 .*no effect.*--data/,
    );
  }));
