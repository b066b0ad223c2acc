/**
 * How an entry's slots are stored: one field each, as JSON text. Nested maps would be deeper than replicas
 * accept, and this way a change carries only the slots that differ.
 */

import { SLOTS_MAX } from "../../base/limits.ts";
import { decodeJson, lazilyCompiled } from "../../protocol/decoding/decode.ts";
import { type SlotEntry, slotEntrySchema } from "../../protocol/worker/worker.ts";

const slotSchema = lazilyCompiled(slotEntrySchema);

/** Returns the name of the field that stores the slot at `position`. */
function slotField(position: number): string {
  return `slot_${position}`;
}

/**
 * Collects a stored entry's slot fields into `slots`, stopping at the first missing or invalid one.
 */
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

/** Returns the fields that store `slots`. */
export function slotFields(slots: readonly SlotEntry[] = []): Record<string, string> {
  return Object.fromEntries(
    slots.map((slot, position) => [slotField(position), JSON.stringify(slot)]),
  );
}
