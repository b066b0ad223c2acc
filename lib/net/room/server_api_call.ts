/**
 * Sends a signed HTTP request to the signaling server, with a deadline, and decodes its response.
 */

import { z } from "zod";
import { Failure } from "../../base/failure.ts";
import type { RoomId } from "../../base/id.ts";
import { formatDuration, SECOND_MS, unixSeconds } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";
import { authorizationOf, type RoomKey, roomKeyOf } from "../../protocol/member/room_key.ts";
import { TOKEN_PROOF_HEADER, tokenProof } from "../../protocol/member/token_proof.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { requestServer } from "../paths/server_connection.ts";
import { throughProxy } from "../paths/server_proxy.ts";
import { explainConnectionError, NEW_ADDRESS_ADVICE } from "../paths/connection_error.ts";
import { refuseUnusableServer } from "./server_check.ts";

/** The response timeout. Higher: slow networks work; lower: a dead server is reported sooner. */
const ANSWER_MS_MAX = 10 * SECOND_MS;
/** The clock skew above which a refusal is blamed on our clock. The server allows five minutes. */
const CLOCK_SECONDS_MAX = 240;

const errorSchema = z.object({
  error: z.object({ code: z.string().max(100), message: z.string().max(1_000) }),
});

/** The room credentials used with the server, which exclude the room secret. */
export interface RoomCredentials {
  readonly server: string;
  readonly roomId: RoomId;
  readonly token: string;
  /** This machine's key, which lets an exempt machine keep using a revoked invite. */
  readonly machine?: RoomKey;
  /** An additional certificate authority to trust, as PEM. */
  readonly authority?: string;
}

/** A request and its credentials. */
export interface ApiRequest {
  readonly server: string;
  readonly authority: string | undefined;
  readonly path: string;
  readonly body: Readonly<Record<string, unknown>>;
  /** The caller's ID token. */
  readonly bearer?: string;
  /** The invite's token, whose key signs the request. */
  readonly token?: string;
  /** This machine's key, which countersigns it. */
  readonly machine?: RoomKey | undefined;
  /** Further headers, which the signature does not cover. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal: AbortSignal | undefined;
}

/** The server's response. */
export interface ApiResponse {
  readonly status: number;
  /** The server's time from its `Date` header, or else the request's, in seconds since 1970. */
  readonly atSeconds: number;
  readonly text: string;
}

/**
 * Sends a request. If clock skew made the server reject its signature, retries once with the
 * server's time.
 */
export async function post(request: ApiRequest): Promise<ApiResponse> {
  const atSeconds = unixSeconds(systemClock.wallMs());
  const answer = await send(request, atSeconds);
  // An outdated server does not know some routes and fields.
  if (answer.status === 400 || answer.status === 404) {
    await refuseUnusableServer(request, request.signal);
  }
  const isSkewed = Math.abs(answer.atSeconds - atSeconds) > CLOCK_SECONDS_MAX;
  return request.token !== undefined && answer.status === 403 && isSkewed
    ? await send(request, answer.atSeconds)
    : answer;
}

async function send(
  { server, authority, path, body, bearer, token, machine, headers, signal }: ApiRequest,
  atSeconds: number,
): Promise<ApiResponse> {
  const text = JSON.stringify(body);
  const authorization = token === undefined
    ? bearer && `Bearer ${bearer}`
    : authorizationOf({ path, body: text, atSeconds }, roomKeyOf(token), machine);
  const deadline = new AbortController();
  const timer = setTimeout(
    () => deadline.abort(new Error(`No response within ${formatDuration(ANSWER_MS_MAX)}`)),
    ANSWER_MS_MAX,
  );
  const limit = signal === undefined ? deadline.signal : AbortSignal.any([signal, deadline.signal]);
  try {
    const response = await requestServer({ server, authority }, {
      path,
      headers: {
        ...headers,
        "content-type": "application/json",
        ...(authorization === undefined ? {} : { authorization }),
        ...(token === undefined ? {} : { [TOKEN_PROOF_HEADER]: tokenProof(token) }),
      },
      body: text,
      signal: limit,
    });
    const serverMs = Date.parse(response.headers.date ?? "");
    return {
      status: response.status,
      atSeconds: Number.isNaN(serverMs) ? atSeconds : unixSeconds(serverMs),
      text: response.text,
    };
  } catch (cause) {
    if (cause instanceof Failure) throw cause;
    const fault = await explainConnectionError(cause, { server, authority }, limit);
    if (fault !== undefined) {
      const { reason, next } = fault;
      const message = `Cannot connect to the signaling server at ${server}: ${reason}; ${next}`;
      throw new Failure("server_unreachable", message);
    }
    throw new Failure(
      "server_unreachable",
      `Cannot reach the signaling server at ${server}. Check your network and the address ` +
        "(--server or SLEAP_RTC_SERVER), or start a server with `sleap-rtc signal`; " +
        `${NEW_ADDRESS_ADVICE}.`,
      { cause },
    );
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Decodes a response with `schema`.
 *
 * @throws {Failure} If it is a refusal or malformed.
 */
export function read<T>({ status, text }: ApiResponse, schema: z.ZodType<T>, server: string): T {
  if (status >= 200 && status < 300) {
    const decoded = decodeJson(text, schema);
    if (decoded.ok) return decoded.value;
    throw new Failure(
      "protocol",
      `${server} is not a sleap-rtc signaling server. Check the address.`,
      { cause: new Error(decoded.reason) },
    );
  }
  const refusal = decodeJson(text, errorSchema);
  if (!refusal.ok) {
    throw new Failure(
      "protocol",
      `${server} did not respond like a sleap-rtc signaling server (HTTP status ${status})` +
        `${throughProxy(server)}. Check the address.`,
    );
  }
  const { code, message } = refusal.value.error;
  throw new Failure(
    status >= 500 ? "server_unreachable" : "room_refused",
    `${message} (${code} from ${server})`,
  );
}
