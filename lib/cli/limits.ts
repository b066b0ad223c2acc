/** The `limits` command: shows or sets each person's hours of high priority and holds. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional, withDefault } from "@optique/core/modifiers";
import { argument, option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { UsageError } from "../base/usage_error.ts";
import { changeLimits, type LedgerReading } from "../remote/record/room_ledger.ts";
import { allowanceOf, limitsIn, spentBy } from "../mesh/ledger/allowance.ts";
import { spansByPerson } from "../mesh/ledger/usage.ts";
import { parseMemberName } from "../protocol/given_name.ts";
import { EVERYONE, personSchema } from "../protocol/member/person.ts";
import { installationFolder } from "../settings/config.ts";
import { cleanText, jsonText } from "../text/terminal_text.ts";
import {
  type Allowance,
  EXCEPTIONS_MAX,
  LIMIT_HOURS_MAX,
  type LimitsRecord,
} from "../protocol/record/ledger_record.ts";
import { defineCommand } from "./command/command.ts";
import { hoursValue } from "./option/duration_value.ts";
import { ledgerFor, type RecordFlags, recordOptions } from "./record/ledger_access.ts";
import { ownedRoomAccess } from "./room/owned_room.ts";
import { withRoomLinks } from "./room/room_links.ts";
import { EXIT, WORKER_EXITS } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { toggle } from "./terminal/toggle.ts";
import { tableLines } from "./view/table.ts";

const hours = hoursValue(LIMIT_HOURS_MAX);

const parser = merge(
  object("Limits", {
    person: withDefault(
      argument(string({ metavar: "PERSON" }), {
        description: message`Person's name, as shown by sleap-rtc usage`,
      }),
      EVERYONE,
    ),
    high: optional(option("--high", hours, {
      description: message`Set the maximum high-priority GPU hours in any 7 days (owner only)`,
    })),
    hold: optional(option("--hold", hours, {
      description: message`Set the maximum hours of holds in any 7 days (owner only)`,
    })),
    reset: toggle("--reset", message`Restore the default limits (owner only)`),
  }),
  recordOptions,
);

/** A requested change to one person's limits, or to everyone's. */
interface LimitChange {
  readonly person: string;
  readonly high?: number | undefined;
  readonly hold?: number | undefined;
  readonly reset?: boolean;
}

interface Row extends Allowance {
  readonly person: string;
  readonly used?: Allowance;
}

export const limitsCommand = defineCommand({
  examples: [
    "sleap-rtc limits",
    "sleap-rtc limits --high 4 --hold 12",
    "sleap-rtc limits ann --high 100",
    "sleap-rtc limits ann --reset",
  ],
  exits: WORKER_EXITS,
  parser,
  async run(flags, io) {
    const { high, hold, reset } = flags;
    const member = parseMemberName(flags.person);
    const person = member.ok ? member.value : flags.person;
    if (!personSchema.safeParse(person).success) {
      throw new UsageError(
        `Invalid person name \`${person}\`. Run \`sleap-rtc usage\` to see the names.`,
      );
    }
    const isChange = high !== undefined || hold !== undefined || reset;
    const { records, staleBecause } = await (isChange ? change : ledgerFor)(
      { ...flags, person },
      io,
    );
    const limits = limitsIn(records);
    const known = [...spansByPerson(records).keys()];
    if (person !== EVERYONE && !known.includes(person)) {
      io.err(`Nobody named ${cleanText(person)} has used this room yet. Check the spelling.`);
    }
    const all = new Set([...known, ...limits.exceptions.map(({ person }) => person)]);
    const people = (person === EVERYONE ? [...all].sort() : [person]).map((person) => ({
      person,
      ...allowanceOf(limits, person),
      used: spentBy(records, person, Date.now()),
    }));
    const { everyone } = limits;
    if (flags.json) {
      io.out(jsonText({ everyone, people, stale: staleBecause !== undefined }));
    } else {
      const lines = limitLines([{ person: EVERYONE, ...everyone }, ...people], io);
      for (const line of lines) io.out(line);
    }
    return EXIT.ok;
  },
});

/**
 * Returns `limits` with a change applied.
 *
 * @throws {UsageError} If too many people would have custom limits.
 */
export function changedLimits(
  limits: LimitsRecord,
  { person, high, hold, reset }: LimitChange,
): LimitsRecord {
  const set = {
    ...(high !== undefined && { high_hours: high }),
    ...(hold !== undefined && { hold_hours: hold }),
  };
  if (person === EVERYONE) {
    return { ...limits, everyone: { ...(reset ? limitsIn([]) : limits).everyone, ...set } };
  }
  const others = limits.exceptions.filter((one) => one.person !== person);
  const before = reset ? undefined : limits.exceptions.find((one) => one.person === person);
  if (before === undefined && Object.keys(set).length === 0) {
    return { ...limits, exceptions: others };
  }
  if (others.length >= EXCEPTIONS_MAX) {
    throw new UsageError(
      `At most ${EXCEPTIONS_MAX} people can have custom limits. Use --reset for one of them first.`,
    );
  }
  return { ...limits, exceptions: [...others, { ...before, person, ...set }] };
}

async function change(flags: RecordFlags & LimitChange, io: Io): Promise<LedgerReading> {
  const home = installationFolder(io.env);
  const changed = (limits: LimitsRecord) => changedLimits(limits, flags);
  const room = await ownedRoomAccess(flags, io);
  return await withRoomLinks(room, flags, io, (options) => changeLimits(home, changed, options));
}

function limitLines(rows: readonly Row[], screen: Io): string[] {
  const cell = (kind: keyof Allowance) => (row: Row) =>
    `${row.used === undefined ? "" : `${row.used[kind].toFixed(1)} of `}${row[kind]}`;
  const table = tableLines(rows, [
    { head: "PERSON", droppedAt: 0, cell: ({ person }) => person },
    { head: "HIGH PRIORITY", droppedAt: 0, align: "right", cell: cell("high_hours") },
    { head: "HOLDS", droppedAt: 0, align: "right", cell: cell("hold_hours") },
  ], screen);
  return [...table, "", "Hours per person in the last 7 days"];
}
