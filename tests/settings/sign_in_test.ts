/** Tests stored sign-ins: which token each server gets, and until when. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { join } from "node:path";
import { IdentityError, loadIdentity } from "../../lib/settings/credentials.ts";
import { loadSignIns, saveSignIn, signInAt } from "../../lib/settings/sign_in.ts";
import { withFolder } from "../support/condition.ts";

const LAB = "https://lab.example.org";
const HOME = "http://127.0.0.1:8080";
const NOW_SECONDS = 1_790_000_000;

/** Returns a token that expires at `exp`, in seconds since 1970. */
function token(exp: unknown, name = "x"): string {
  return `e30.${btoa(JSON.stringify({ exp, sub: name })).replace(/=+$/, "")}.c2ln`;
}

Deno.test("sign-ins: each server gets its own latest token, until a minute before it expires", () =>
  withFolder(async (folder) => {
    deepEqual(await loadSignIns(folder), []);
    const tokens = [token(NOW_SECONDS + 900, "a"), token(NOW_SECONDS + 3_600, "b")] as const;
    for (const each of tokens) await saveSignIn(folder, LAB, each);
    await saveSignIn(folder, HOME, token(NOW_SECONDS + 120));
    const kept = await loadSignIns(folder);
    equal(kept.length, 2, "one a server");
    const shown = (server: string, afterSeconds: number) =>
      signInAt(kept, server, (NOW_SECONDS + afterSeconds) * 1_000)?.id_token;
    equal(shown(LAB, 0), tokens[1]);
    equal(shown(LAB, 3_539), tokens[1]);
    equal(shown(LAB, 3_540), undefined);
    equal(shown(HOME, 61), undefined);
    equal(shown("https://elsewhere.example.org", 0), undefined);
    if (Deno.build.os === "windows") return;
    equal(((await Deno.stat(join(folder, "sign_ins.json"))).mode ?? 0) & 0o777, 0o600);
  }));

Deno.test("sign-ins: a token without an expiry is not stored", () =>
  withFolder(async (folder) => {
    for (const odd of ["secret", "a.b.c", "a..c", "e30.e30.x", token("soon"), token(undefined)]) {
      await saveSignIn(folder, LAB, odd);
    }
    deepEqual(await loadSignIns(folder), []);
  }));

Deno.test("sign-ins: only the most recent of very many servers are remembered", () =>
  withFolder(async (folder) => {
    for (let index = 0; index < 40; index++) {
      await saveSignIn(folder, `${LAB}:${index}`, token(NOW_SECONDS));
    }
    const kept = await loadSignIns(folder);
    deepEqual([kept.length, kept[0]?.server, kept.at(-1)?.server], [32, `${LAB}:8`, `${LAB}:39`]);
  }));

Deno.test("sign-ins: an invalid file is refused with advice", () =>
  withFolder(async (folder) => {
    const path = join(folder, "sign_ins.json");
    await Deno.writeTextFile(path, "hunter2", { mode: 0o600 });
    await rejects(
      loadIdentity(folder),
      (error) =>
        error instanceof IdentityError && /Remove the file\.$/.test(error.message) &&
        !error.message.includes("hunter2"),
    );
    if (Deno.build.os === "windows") return;
    await Deno.chmod(path, 0o644);
    await rejects(
      loadIdentity(folder),
      /Other users can read .*mode 644\)\. Run `chmod 600 .*no effect.*SLEAP_RTC_HOME/,
    );
  }));
