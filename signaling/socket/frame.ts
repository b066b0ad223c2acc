/** Decodes a peer's frame into a message, or into an error that explains why it is invalid. */

import { decode, decodeJson, lazilyCompiled } from "../../lib/protocol/decoding/decode.ts";
import { isNestedTooDeeply, NESTING_FAULT } from "../../lib/protocol/decoding/nesting.ts";
import { requestIdSchema } from "../../lib/protocol/name/name.ts";
import { type ToServer, toServerSchema } from "../../lib/protocol/signal/signal_message.ts";
import { z } from "zod";
import { type Refusal, refusal } from "../rooms/room_event.ts";
import { PROTOCOL_VERSION } from "../../lib/protocol/name/version.ts";

// Created once, because compiling a zod schema takes longer than handling a frame.
const anything = z.unknown();
const messageSchema = lazilyCompiled(toServerSchema);
const envelopeSchema = z.object({
  type: z.string(),
  request_id: anything.optional(),
  protocol: anything.optional(),
});

const KNOWN_TYPES: ReadonlySet<string> = new Set(
  toServerSchema.options.map((option) => option.shape.type.value),
);

/** A message, or the error to send back. */
export type DecodedFrame =
  | { readonly ok: true; readonly message: ToServer }
  | { readonly ok: false; readonly refusal: Refusal };

/**
 * Decodes one text frame. Never throws. An error includes the frame's request ID, if it has one.
 */
export function readFrame(text: string): DecodedFrame {
  const json = decodeJson(text, anything);
  if (!json.ok) return { ok: false, refusal: refusal("INVALID_JSON", json.reason) };
  if (isNestedTooDeeply(json.value)) {
    return { ok: false, refusal: refusal("INVALID_MESSAGE", NESTING_FAULT) };
  }
  const message = decode(json.value, messageSchema());
  if (message.ok) return { ok: true, message: message.value };
  // Only invalid frames pay for working out a precise error.
  const envelope = decode(json.value, envelopeSchema);
  if (!envelope.ok) {
    return { ok: false, refusal: refusal("INVALID_MESSAGE", envelope.reason) };
  }
  const requestId = requestIdSchema.safeParse(envelope.value.request_id);
  const about = requestId.success ? { request_id: requestId.data } : {};
  const { type, protocol } = envelope.value;
  // An older protocol registers with other fields.
  if (type === "register" && typeof protocol === "number" && protocol < PROTOCOL_VERSION) {
    const reason =
      `This sleap-rtc uses protocol ${protocol}, but the server needs ${PROTOCOL_VERSION}. ` +
      "Upgrade sleap-rtc on this computer; your invite stays valid.";
    return { ok: false, refusal: refusal("PROTOCOL_VERSION", reason, about) };
  }
  if (!KNOWN_TYPES.has(type)) {
    const reason = `Unknown message type ${JSON.stringify(type.slice(0, 40))}`;
    return { ok: false, refusal: refusal("UNKNOWN_MESSAGE_TYPE", reason, about) };
  }
  return {
    ok: false,
    refusal: refusal("INVALID_MESSAGE", `${type}: ${message.reason}`, about),
  };
}
