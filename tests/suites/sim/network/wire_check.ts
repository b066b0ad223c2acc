/**
 * Passes every simulated message through JSON, its schema and its size limit, as a real connection
 * would.
 */

import assert from "node:assert/strict";
import { z } from "zod";
import { LINK_MESSAGE_BYTES_MAX, SIGNAL_FRAME_BYTES_MAX } from "../../../../lib/base/limits.ts";
import { utf8Length } from "../../../../lib/base/utf8.ts";
import { type LinkMessage, linkMessageSchema } from "../../../../lib/protocol/link/link_message.ts";
import { type MeshMessage, meshMessageSchema } from "../../../../lib/protocol/link/mesh_message.ts";
import {
  type FromServer,
  fromServerSchema,
  type ToServer,
  toServerSchema,
} from "../../../../lib/protocol/signal/signal_message.ts";
import { Digest } from "../base/digest.ts";

const MESH = z.compile(meshMessageSchema);
const LINK = z.compile(linkMessageSchema);
const TO_SERVER = z.compile(toServerSchema);
const FROM_SERVER = z.compile(fromServerSchema);

/** Encodes and decodes messages. A message with several recipients is decoded once. */
export class WireCheck {
  readonly #decoded = new WeakMap<object, MeshMessage>();
  #messages = 0;
  #bytes = 0;
  readonly #digest = new Digest();

  /** Messages and characters encoded so far. */
  get totals(): { readonly messages: number; readonly bytes: number } {
    return { messages: this.#messages, bytes: this.#bytes };
  }

  /** Identical for the same messages in the same order. */
  get digest(): string {
    return this.#digest.hex;
  }

  /** Round-trips a message between workers. */
  mesh(message: MeshMessage): MeshMessage {
    const known = this.#decoded.get(message);
    if (known !== undefined) return known;
    const decoded = this.#pass(message, MESH, LINK_MESSAGE_BYTES_MAX);
    this.#decoded.set(message, decoded);
    return decoded;
  }

  /** Round-trips a message between a client and a worker. */
  client(message: LinkMessage): LinkMessage {
    return this.#pass(message, LINK, LINK_MESSAGE_BYTES_MAX);
  }

  /** Round-trips a message to the server. */
  toServer(message: ToServer): ToServer {
    return this.#pass(message, TO_SERVER, SIGNAL_FRAME_BYTES_MAX);
  }

  /** Round-trips a message from the server. */
  fromServer(message: FromServer): FromServer {
    return this.#pass(message, FROM_SERVER);
  }

  #pass<T extends { type: string }>(message: T, schema: z.ZodType<T>, bytesMax = Infinity): T {
    const text = JSON.stringify(message);
    this.#messages++;
    this.#bytes += text.length;
    this.#digest.add(text);
    const isShort = text.length * 3 <= bytesMax;
    assert.ok(
      isShort || utf8Length(text) <= bytesMax,
      `${message.type} is longer than its wire takes`,
    );
    return schema.parse(JSON.parse(text));
  }
}
