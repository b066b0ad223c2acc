/**
 * How an entry's slots are stored: one field each, as JSON text. Nested maps would be deeper than replicas
 * accept, and this way a change carries only the slots that differ.
 */

import { SLOTS_MAX } from "../../base/limits.ts";
import { decodeJson, lazilyCompiled } from "../../protocol/name/decode.ts";
import { type SlotEntry, slotEntrySchema } from "../../protocol/worker/worker.ts";

const slotSchema = lazilyCompiled(slotEntrySchema);

/** The field of an entry that has the slot at `position`. */
function slotField(position: number): string {
  return `slot_${position}`;
}

/** A stored entry with its `slots` as a list, up to the first that cannot be read. */
export function withSlotList(stored: unknown): unknown {
  if (typeof stored !== "object" || stored === null) return stored;
  const slots: SlotEntry[] = [];
  while (slots.length < SLOTS_MAX) {
    const text: unknown = Reflect.get(stored, slotField(slots.length));
    const slot = typeof text === "string" ? decodeJson(text, slotSchema()) : undefined;
    if (slot?.ok !== true) break;
    slots.push(slot.value);
  }
  return slots.length === 0 ? stored : { ...stored, slots };
}

/** The fields to write when the slots change from `before` to `after`; `undefined` removes one. */
export function changedSlotFields(
  before: readonly SlotEntry[] = [],
  after: readonly SlotEntry[] = [],
): (readonly [field: string, text: string | undefined])[] {
  return (before.length > after.length ? before : after).flatMap((_, position) => {
    const [old, text] = [before[position], after[position]].map((slot) =>
      slot && JSON.stringify(slot)
    );
    return old === text ? [] : [[slotField(position), text] as const];
  });
}
