/** Warns of the access that the removals and rotations of earlier releases have left or given. */

import {
  type Computer,
  computerId,
  computerLabel,
  shortId,
} from "../../protocol/member/computer.ts";
import type { MemberList } from "../../protocol/member/member_list.ts";
import { EVERYONE } from "../../protocol/member/person.ts";
import { cameAfterRotation } from "../../protocol/member/place.ts";
import { cleanText } from "../../text/terminal_text.ts";

/** Returns a sentence for each computer that the owner should look at. */
export function accessWarnings(list: MemberList, computers: readonly Computer[]): string[] {
  return [...lateJoins(list, computers), ...computers.flatMap((one) => halfRemoval(one, list))]
    .map((text) => cleanText(`Warning: ${text}`));
}

function lateJoins(list: MemberList, computers: readonly Computer[]): string[] {
  return list.passes.flatMap(({ pass, machines }) =>
    machines.filter(({ key }) => cameAfterRotation(key, pass, list)).map(({ key }) => {
      const id = computerId(key);
      const label = computerLabel(computers.find((one) => one.id === id) ?? { id, names: [] });
      return `The computer ${label} joined with the invite for ${pass.name} after a rotation had ` +
        "closed it. This release refuses it that invite.";
    })
  );
}

/** Earlier releases removed a computer from one invite only. The owner may have meant just that. */
function halfRemoval(computer: Computer, { passes, removals }: MemberList): string[] {
  const [key] = computer.keys;
  if (key === undefined || computer.isOwner) return [];
  const joined = passes.filter(({ machines }) => machines.some((machine) => machine.key === key));
  return joined.flatMap(({ pass: lost }) => {
    const removal = removals.find((one) => one.key === lost.key && !one.staying.includes(key));
    const kept = computer.invites.find(({ name, made_at }) =>
      removal !== undefined && made_at <= removal.at &&
      (lost.name !== EVERYONE || name === EVERYONE)
    );
    if (kept === undefined) return [];
    return `The computer ${computerLabel(computer)} was removed as ${lost.name}, but still has ` +
      `an earlier invite for ${kept.name}. To remove it, run ` +
      `\`sleap-rtc room kick ${shortId(computer)}\`.`;
  }).slice(0, 1);
}
