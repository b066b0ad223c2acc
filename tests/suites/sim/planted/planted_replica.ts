/** Lists faults in the room state and its queries that the room simulation must find. */

import type { PlantedFault } from "./planted_fault.ts";

export const PLANTED_IN_REPLICAS: readonly PlantedFault[] = [
  {
    name: "actor reused after a restart",
    replacements: [{
      file: "replica/change_writer.ts",
      sound: "if (generation === 0) return incarnation;",
      faulty: "if (generation === 0) return 0;",
    }],
    report: /number \d+ of one actor twice|room state|sees/,
  },
  {
    name: "a snapshot is written under the actor of the history that it replaces",
    replacements: [{
      file: "replica/change_writer.ts",
      sound: "if (generation === 0) return",
      faulty: "if (generation >= 0) return",
    }],
    report: /of one actor twice/,
  },
  {
    name: "missed changes are not fetched",
    replacements: [{
      file: "replica/state_sync.ts",
      sound: "if (!this.#state.lacks(heads)) return;",
      faulty: "if (this.#fetchMs > 0) return;",
    }],
    report: /room state|sees/,
  },
  {
    name: "a proof of equivocation is ignored",
    replacements: [{
      file: "replica/change_intake.ts",
      sound: "    if (this.hasEquivocated(author)) return;\n",
      faulty: "    if (author.length > 0) return;\n",
    }],
    report: /room state/,
    firstSeed: 88,
  },
  {
    name: "a busy worker's entry omits its job",
    replacements: [{
      file: "replica/own_entry.ts",
      sound: "this.#work = slots;",
      faulty:
        'this.#work = slots.map((one) => one.status === "busy" ? { ...one, current_job: null } : one);',
    }],
    report: /with job|its own entry/,
  },
  {
    name: "a query over a link is left to the admin",
    replacements: [{
      file: "view/worker_queries.ts",
      sound: "const known = listRoom(",
      faulty: 'if (asker.by === "link" && roomView.status(now).admin_peer_id !== null) return;\n' +
        "    const known = listRoom(",
    }],
    report: /did not answer a question on a link/,
  },
  {
    name: "entry deleted instead of marked",
    replacements: [{
      file: "replica/room_state.ts",
      sound: "      if (isAlone) draft.updateEntry(before, entry);",
      faulty: '      if (entry.status === "left") draft.deleteEntry(entry.peer_id);\n' +
        "      else if (isAlone) draft.updateEntry(before, entry);",
    }, {
      file: "replica/room_draft.ts",
      sound: "export class RoomDraft {",
      faulty: "export class RoomDraft {\n" +
        "  deleteEntry(peerId: string): void { this.#store.delete(WORKERS_OBJECT, peerId); }",
    }, {
      file: "replica/change_validation.ts",
      sound: 'operation.key === author && operation.action === "makeMap"',
      faulty: "operation.key === author",
    }],
    report: /set left|as absent/,
    firstSeed: 5,
  },
  {
    // Sends the current state of a document without the history that it depends on.
    name: "a late joiner gets each worker's last change instead of all that it lacks",
    replacements: [{
      file: "replica/state_sync.ts",
      sound: "const lacked = this.#state.lackedBy(heads, CHANGES_PER_MESSAGE + 1, held, wants);",
      faulty:
        "const all = this.#state.lackedBy(heads.slice(0, 0), CHANGES_PER_MESSAGE + 1, {});\n" +
        "    const isGap = Object.keys(held).length > 0;\n" +
        "    const last = [...new Map(all.map((change) => [change.author, change])).values()];\n" +
        "    const lacked = isGap ? last : all;",
    }],
    report: /room state|sees/,
  },
  {
    name: "signatures are not checked",
    replacements: [{
      file: "replica/authenticity.ts",
      sound: "if (!signer.verify(change.author, change.public_key, bytes, change.signature)) {",
      faulty: "if (bytes.length < 0) {",
    }, {
      file: "replica/authenticity.ts",
      sound: "if (info.actor !== signer.actorOf(change.author, change.incarnation)) {",
      faulty: "if (bytes.length < 0) {",
    }],
    report: /no more were written|sees|its own entry|twice|room state/,
    firstSeed: 11,
  },
];
