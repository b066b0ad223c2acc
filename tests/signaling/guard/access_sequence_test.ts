/**
 * Draws sequences of invites, joins, removals, restorations and restarts. After each step, every computer
 * tries every invite at the server and at a worker, and a referee says whether it should get in.
 */

import { deepEqual, equal, ok, throws } from "node:assert/strict";
import { createHash } from "node:crypto";
import { below, type Random, SeededRandom } from "../../../lib/base/random.ts";
import { RoomMembership } from "../../../lib/net/room/room_membership.ts";
import {
  type Computer,
  computerId,
  computersIn,
  type ConnectedPeer,
  type MemberRoster,
} from "../../../lib/protocol/member/computer.ts";
import { type Contact, mergeContacts } from "../../../lib/protocol/member/contact.ts";
import { encodeTerms } from "../../../lib/protocol/member/invite_role.ts";
import { type MemberList, mergeMembers } from "../../../lib/protocol/member/member_list.ts";
import { type Pass, signPass } from "../../../lib/protocol/member/pass.ts";
import { admitsWithoutServer, inviteTime } from "../../../lib/protocol/member/place.ts";
import { type RemovalTerms, signRemoval } from "../../../lib/protocol/member/removal.ts";
import { planKick, planRotation } from "../../../lib/protocol/member/removal_plan.ts";
import { roomKeyOf } from "../../../lib/protocol/member/room_key.ts";
import { peerIdOf } from "../../../lib/protocol/name/identity.ts";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import {
  checkInvite,
  readMembers,
  withPass,
  withRemoval,
  writeMembers,
} from "../../../signaling/guard/member_list.ts";
import { withCopy } from "../../../signaling/guard/member_merge.ts";
import { AccessReferee, type Grant } from "./access_referee.ts";

const SEQUENCES = 1_000;
const STEPS = 14;
const FIRST_SEED = Number(Deno.env.get("TEST_SEED") ?? 1);
const TOKEN = "the room's token";
const ROOM_KEY = roomKeyOf(TOKEN);
const ROOM_ID = roomIdSchema.parse("lab2room0001");
const NAMES = ["everyone", "ann", "bob"];
const HOSTS = ["ubuntu", "ubuntu", "laptop"];
const keyOf = (name: string) => createHash("sha256").update(name).digest("base64url");
const KEYS = HOSTS.map((_, computer) => keyOf(`computer ${computer}`));
const IDS = KEYS.map(computerId);
const NO_MEMBERS: MemberList = { passes: [], removals: [] };

interface Invite {
  readonly grant: Grant;
  readonly pass: Pass;
}

class Lab {
  readonly history: string[] = [];
  readonly #random: Random;
  readonly #referee = new AccessReferee();
  readonly #invites: Invite[] = [];
  #now = 1_000;
  #server = NO_MEMBERS;
  #contacts: Contact[] = [];
  readonly #online = new Map<number, ConnectedPeer>();
  /** The owner's copy is only as recent as its last command. */
  #ownerCopy = NO_MEMBERS;
  #workerCopy = NO_MEMBERS;
  readonly #worker = new RoomMembership({ roomId: ROOM_ID, token: TOKEN });

  constructor(random: Random) {
    this.#random = random;
  }

  step(): void {
    const kinds = [
      "invite",
      "invite",
      "join",
      "join",
      "join",
      "join",
      "join",
      "kick",
      "kick",
    ] as const;
    const others = ["offline", "rotate", "restore", "restart"] as const;
    const kind = this.#invites.length === 0 ? "invite" : this.#draw([...kinds, ...others]);
    this.#now += this.#draw([0, 0, 1, 60]);
    this.history.push(`${kind} at ${this.#now}`);
    this[kind]();
    this.#worker.learn(this.#server.removals);
    this.#workerCopy = mergeMembers(this.#workerCopy, this.#server);
    this.#tryEverything();
  }

  invite(): void {
    const grant: Grant = {
      name: this.#draw(NAMES),
      role: this.#draw(["user", "worker"] as const),
      uses: this.#draw([null, null, 1, 2]),
    };
    this.history.push(JSON.stringify(grant));
    const now = this.#ownerNow();
    const pass = signPass({
      room_id: ROOM_ID,
      name: grant.name,
      uses: grant.uses,
      key: keyOf(`invite ${this.#invites.length}`),
      expires_at: encodeTerms({ role: grant.role, expires_at: null }),
      made_at: inviteTime(this.#server, now),
    }, ROOM_KEY);
    this.#store(withPass(this.#server, pass, this.#now));
    this.#invites.push({ grant, pass });
    this.#referee.invite(grant);
  }

  join(): void {
    const computer = below(KEYS.length, this.#random);
    const invite = this.#draw(this.#invites);
    this.history.push(`computer ${computer}, invite ${this.#invites.indexOf(invite)}`);
    const entry = this.#register(computer, invite.pass, "client");
    if (!entry?.ok) return;
    this.#server = entry.list;
    this.#referee.join(computer, invite.grant);
    const key = KEYS[computer] ?? "";
    const host = HOSTS[computer] ?? "";
    const contact = { key, seen_at: this.#now, workers: [], hosts: [host] };
    this.#contacts = mergeContacts(this.#contacts, [contact]);
    const peer_id = peerIdOf(`${host}-abcd`, key);
    this.#online.set(computer, {
      peer_id,
      role: "client",
      member_key: invite.pass.key,
      machine_key: key,
    });
  }

  offline(): void {
    this.#online.delete(below(KEYS.length, this.#random));
  }

  kick(): void {
    const computer = below(KEYS.length, this.#random);
    const isPerson = this.#draw([true, false]);
    const name = isPerson ? this.#draw(NAMES) : (IDS[computer] ?? "").slice(0, 8);
    this.history.push(isPerson ? name : `computer ${computer}`);
    const plan = () => planKick([name], this.#roster, this.#ownerNow());
    const removed = isPerson
      ? this.#referee.kickPerson(name)
      : this.#referee.kickComputer(computer);
    if (removed === undefined) return void throws(plan, /No member is named/);
    const { terms, removed: reported } = plan();
    deepEqual(numbersOf(reported), removed);
    this.#sign(terms);
  }

  rotate(): void {
    this.#sign(planRotation(this.#roster, this.#ownerNow()).terms);
    this.#referee.rotate();
  }

  /** The server has lost the room. The owner's copy may be lost too. */
  restore(): void {
    const room = { room_id: ROOM_ID, token_key: ROOM_KEY.publicKey, created_at: this.#now += 600 };
    const copy = this.#draw([this.#ownerCopy, NO_MEMBERS]);
    const restored = withCopy(room, NO_MEMBERS, { copy, sender: "owner" });
    this.#server = withCopy(room, restored, { copy: this.#workerCopy, sender: "admitted" });
    this.#contacts = [];
    this.#online.clear();
  }

  restart(): void {
    this.#server = readMembers(writeMembers(this.#server));
    this.#online.clear();
  }

  #tryEverything(): void {
    const referee = this.#referee;
    for (const [computer, public_key] of KEYS.entries()) {
      for (const [index, { grant, pass }] of this.#invites.entries()) {
        const what = `computer ${computer} with invite ${index}`;
        const mayJoin = referee.mayJoin(computer, grant);
        equal(this.#register(computer, pass, "client")?.ok, mayJoin, `${what} at the server`);
        if (mayJoin) {
          const mayWork = grant.role === "worker";
          equal(this.#register(computer, pass, "worker")?.ok, mayWork, `${what} as a worker`);
        }
        // A worker refuses a removed computer even if the server introduces it.
        const isValid = !this.#worker.isRevoked({ public_key, pass });
        equal(isValid, referee.isValid(computer, grant), `${what} at a worker`);
        if (!isValid) continue;
        const mayCall = grant.uses === null || referee.belongs(computer, grant);
        const calls = admitsWithoutServer(public_key, pass, this.#workerCopy, this.#now);
        equal(calls, mayCall, `${what} at a worker's port`);
      }
    }
    deepEqual(numbersOf(computersIn(this.#roster)), referee.computers);
  }

  #register(computer: number, { key: memberKey }: Pass, role: "client" | "worker") {
    const newcomer = { memberKey, machineKey: KEYS[computer] ?? "", role, atSeconds: this.#now };
    return checkInvite(this.#server, ROOM_KEY.publicKey, newcomer);
  }

  /** Removed computers stay in `present`, as they may while a server closes their sockets. */
  get #roster(): MemberRoster {
    return { ...this.#server, contacts: this.#contacts, present: [...this.#online.values()] };
  }

  #sign(terms: readonly RemovalTerms[]): void {
    for (const each of terms) {
      this.#store(withRemoval(this.#server, signRemoval({ room_id: ROOM_ID, ...each }, ROOM_KEY)));
    }
  }

  #store(list: MemberList | undefined): void {
    ok(list !== undefined, "the room is full");
    this.#server = list;
    this.#ownerCopy = list;
  }

  /** The owner has several computers, whose clocks differ. */
  #ownerNow(): number {
    return this.#now + this.#draw([0, 0, -90, 90]);
  }

  #draw<T>(items: readonly T[]): T {
    const item = items[below(items.length, this.#random)];
    ok(item !== undefined);
    return item;
  }
}

function numbersOf(computers: readonly Computer[]): number[] {
  return computers.map(({ id }) => IDS.indexOf(id)).sort();
}

Deno.test("in any sequence of events, each computer has exactly the invites that it should", () => {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEQUENCES; seed++) {
    const lab = new Lab(new SeededRandom(seed));
    try {
      for (let step = 0; step < STEPS; step++) lab.step();
    } catch (cause) {
      throw new Error(`Seed ${seed} fails after:\n${lab.history.join("\n")}`, { cause });
    }
  }
});
