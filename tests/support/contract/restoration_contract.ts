/**
 * The contract tests for restoring a room through the server's routes and admission, run on every
 * store.
 */

import { deepEqual, equal } from "node:assert/strict";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { instant } from "../../../lib/base/time.ts";
import { SignedRegistration } from "../../../lib/net/room/registration.ts";
import type { MemberList } from "../../../lib/protocol/member/member_list.ts";
import { type Pass, signPass } from "../../../lib/protocol/member/pass.ts";
import { signRemoval } from "../../../lib/protocol/member/removal.ts";
import {
  authorizationOf,
  restorationBytes,
  roomKeyOf,
} from "../../../lib/protocol/member/room_key.ts";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { toServerSchema } from "../../../lib/protocol/signal/signal_message.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { admit } from "../../../signaling/guard/admission.ts";
import { AuthThrottle } from "../../../signaling/guard/auth_throttle.ts";
import { SIGNALING_LIMITS } from "../../../signaling/guard/limits.ts";
import type { Store } from "../../../signaling/store/store.ts";
import { AppWorld, refusalOf, START_SECONDS } from "../../signaling/app_world.ts";

const ROOM = roomIdSchema.parse("restoredroom");
const OWNER = "o".repeat(26);
const STRANGER = "s".repeat(26);
const ROOM_KEY = roomKeyOf(OWNER);
const BEARER = "id.of.ann";
const BEFORE = START_SECONDS - 1_000;

/** A machine with an invite. */
class Member {
  readonly machine = temporaryIdentity();
  readonly token: string;
  readonly pass: Pass;

  constructor(name: string, terms: Partial<Pass> = {}, signer = ROOM_KEY) {
    this.token = name.repeat(26).slice(0, 26);
    const { publicKey: key } = roomKeyOf(this.token);
    const info = { room_id: ROOM, name, key, uses: null, expires_at: null, made_at: BEFORE };
    this.pass = signPass({ ...info, ...terms }, signer);
  }

  get entry(): MemberList["passes"][number] {
    return { pass: this.pass, machines: [{ key: this.machine.publicKey, since: BEFORE }] };
  }
}

class Server extends AppWorld {
  restore(token: string, signer = token, signedBearer = BEARER): Promise<Response> {
    const signature = roomKeyOf(signer).sign(restorationBytes(ROOM, signedBearer));
    const body = { room_id: ROOM, token_key: roomKeyOf(token).publicKey, signature };
    return this.post("/restore-room", { ...body, ttl_seconds: null }, BEARER);
  }

  async merge(sender: Member | string, copy: Partial<MemberList>): Promise<number> {
    const { token, machine, pass } = typeof sender === "string"
      ? { token: sender, machine: undefined, pass: undefined }
      : sender;
    const path = "/merge-members";
    const body = JSON.stringify({ room_id: ROOM, pass, passes: [], removals: [], ...copy });
    const request = { path, body, atSeconds: START_SECONDS };
    const headers = { authorization: authorizationOf(request, roomKeyOf(token), machine) };
    const caller = { address: "192.0.2.1", program: "test" };
    return (await this.app.request(path, { method: "POST", headers, body }, caller)).status;
  }

  async delete(token: string): Promise<void> {
    equal((await this.post("/delete-peers-and-room", { room_id: ROOM }, token)).status, 200);
  }

  /** The outcome of a registration. A member that has been in the room names its key. */
  async admits({ token, machine }: Member, { isFirst = false } = {}): Promise<string> {
    const said = toServerSchema.parse(new SignedRegistration({
      server: "http://server.invalid",
      roomId: ROOM,
      token,
      peerId: machine.peerIdOf("gpu"),
      role: "worker",
      incarnation: 1,
      identity: machine,
      metadata: () => ({ tags: [], properties: {} }),
      pinnedKey: () => isFirst ? undefined : ROOM_KEY.publicKey,
    }).answer("nonce"));
    if (said.type !== "register") throw new Error("Expected a registration");
    const admission = await admit(said, "nonce", "192.0.2.1", {
      store: this.store,
      identity: { verify: () => Promise.reject(new Error("Nobody has signed in")) },
      log: SILENT_LOG,
      clock: { now: () => instant(this.nowMs - START_SECONDS * 1_000), wallMs: () => this.nowMs },
      authThrottle: new AuthThrottle(SIGNALING_LIMITS),
    });
    return admission.ok ? "admitted" : admission.code;
  }
}

/** Registers the tests with `test`, which gives each an empty store. */
export function testRestoration(
  test: (behaviour: string, body: (store: Store) => Promise<void>) => void,
): void {
  test("the owner's key restores a room, and workers complete an old copy", async (store) => {
    const server = new Server({ store });
    const gpu = new Member("gpu");
    const bob = new Member("bob");
    const ann = new Member("ann", { uses: 1, expires_at: BEFORE + 1 });
    const forged = new Member("eve", {}, roomKeyOf(STRANGER));
    const info = { room_id: ROOM, key: bob.pass.key, at: BEFORE + 1, staying: [] };
    const removal = signRemoval(info, ROOM_KEY);
    equal(await server.admits(gpu), "ROOM_MISSING");
    equal(await server.admits(gpu, { isFirst: true }), "ROOM_REFUSED");
    equal(await server.merge(gpu, { passes: [gpu.entry] }), 403);
    deepEqual(await refusalOf(await server.restore(OWNER, STRANGER)), [400, "BAD_REQUEST"]);
    const replayed = await server.restore(OWNER, OWNER, "id.of.ben");
    deepEqual(await refusalOf(replayed), [400, "BAD_REQUEST"]);

    equal((await server.restore(OWNER)).status, 200);
    // The owner knows neither the worker, nor Ann's computer, nor that Bob was removed.
    const old = [bob.entry, { pass: ann.pass, machines: [] }];
    equal(await server.merge(OWNER, { passes: old }), 200);
    equal(await server.admits(gpu), "ROOM_MISSING");
    equal(await server.merge(ann, { passes: [ann.entry] }), 200);
    equal(await server.admits(ann), "ROOM_MISSING", "An expired invite must not admit itself");
    equal(await server.merge(forged, { passes: [forged.entry] }), 403);

    const removals = [removal, signRemoval({ ...info, key: null }, roomKeyOf(STRANGER))];
    equal(await server.merge(gpu, { passes: [gpu.entry, forged.entry], removals }), 200);
    equal(await server.merge(gpu, { passes: [ann.entry] }), 200);
    equal(await server.merge(bob, { passes: [bob.entry] }), 403);
    // Restoring again, from the same old copy, loses nothing.
    equal((await server.restore(OWNER)).status, 200);
    equal(await server.merge(OWNER, { passes: old }), 200);
    const outcomes = await Promise.all([gpu, ann, bob, forged].map((one) => server.admits(one)));
    deepEqual(outcomes, ["admitted", "admitted", "ROOM_REFUSED", "ROOM_MISSING"]);
  });

  test("a member adds no machine to an invite made after the room", async (store) => {
    const server = new Server({ store });
    const gpu = new Member("gpu");
    const late = new Member("ann", { made_at: START_SECONDS, expires_at: START_SECONDS });
    await server.restore(OWNER);
    await server.merge(OWNER, { passes: [gpu.entry, { pass: late.pass, machines: [] }] });
    equal(await server.merge(gpu, { passes: [late.entry] }), 200);
    equal(await server.admits(late), "ROOM_REFUSED");
  });

  test("a stranger who takes the ID neither admits nor ends the members", async (store) => {
    const server = new Server({ store });
    const gpu = new Member("gpu");
    equal((await server.restore(STRANGER)).status, 200);
    await server.merge(STRANGER, { passes: [new Member("gpu", {}, roomKeyOf(STRANGER)).entry] });
    equal(await server.admits(gpu), "ROOM_MISSING");
    deepEqual(await refusalOf(await server.restore(OWNER)), [409, "ROOM_TAKEN"]);
    await server.delete(STRANGER);
    equal(await server.admits(gpu), "ROOM_MISSING");
    equal((await server.restore(OWNER)).status, 200);
  });

  test("a deleted room stays deleted, and does not count toward the room limit", async (store) => {
    const server = new Server({ store, limits: { roomsMax: 1 } });
    await server.restore(OWNER);
    await server.delete(OWNER);
    equal(await server.admits(new Member("gpu")), "ROOM_REFUSED");
    deepEqual(await refusalOf(await server.restore(OWNER)), [410, "ROOM_DELETED"]);
    await server.createRoom();
    const full = await server.post("/create-room", {}, BEARER);
    deepEqual(await refusalOf(full), [503, "SERVER_FULL"]);
  });
}
