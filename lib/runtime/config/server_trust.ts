/**
 * Whose certificates a signaling server may show: those of the authorities that everybody knows, and where
 * a lab has one of its own, those of that one, too. Knows how HTTP and WebSockets are told, and says in
 * words why a certificate is not trusted.
 */

import { X509Certificate } from "node:crypto";
import { rootCertificates } from "node:tls";
import { SECOND_MS } from "../../base/time.ts";
import { readTextSync, TextFileError } from "../../disk/text_file.ts";
import { ConfigError, type Sourced } from "./setting.ts";

/** A file of authorities. Higher: a wrong path reads more before it is refused; bundles of systems have 250 kB. */
const FILE_BYTES_MAX = 1024 * 1024;
/** For the look at a certificate, once a WebSocket has failed. */
const LOOK_MS = 3 * SECOND_MS;

/** What is wrong with a server, and what to do next. */
export interface ServerTrouble {
  /** To follow "got" in a sentence. */
  readonly reason: string;
  readonly next: string;
}

/**
 * The certificates in the file that a setting names, as PEM.
 *
 * @throws {ConfigError} Where it cannot be read, or has none in it.
 */
export function readAuthority({ value: path, from }: Sourced<string>): string {
  try {
    const text = readTextSync(path, { what: "CA certificate", bytesMax: FILE_BYTES_MAX });
    new X509Certificate(text);
    return text;
  } catch (cause) {
    const problem = cause instanceof TextFileError
      ? cause.message
      : `${path} is not a PEM certificate. Ask the server's administrator for the CA certificate.`;
    throw new ConfigError(`${from}: ${problem}`, { cause });
  }
}

/** The certificates that a WebSocket is to trust, where there is more than everybody knows. */
export function socketTrust(authority: string | undefined): { readonly ca?: string[] } {
  return authority === undefined ? {} : { ca: [authority, ...rootCertificates] };
}

/** Does `work` with a `fetch` that also trusts `authority`; answers must be read by its end. */
export async function withTrust<T>(
  authority: string | undefined,
  work: (ask: typeof fetch) => Promise<T>,
): Promise<T> {
  if (authority === undefined) return await work(fetch);
  using client = Deno.createHttpClient({ caCerts: [authority] });
  return await work((input, init) => fetch(input, { ...init, client }));
}

/** What is wrong with the TLS of the server at `server`; `undefined` where that is not the trouble. */
export async function findTlsTrouble(
  server: string,
  authority: string | undefined,
  signal: AbortSignal,
): Promise<ServerTrouble | undefined> {
  const deadline = new AbortController();
  const timer = setTimeout(() => deadline.abort(), LOOK_MS);
  try {
    await withTrust(authority, async (ask) => {
      const answer = await ask(`${server}/health`, {
        redirect: "manual",
        signal: AbortSignal.any([signal, deadline.signal]),
      });
      await answer.body?.cancel();
    });
    return undefined;
  } catch (error) {
    return tlsTroubleIn(error, authority !== undefined);
  } finally {
    clearTimeout(timer);
  }
}

/**
 * What `error` says of the way to the server: its certificate, or TLS at one end alone; `undefined` where it
 * says nothing of them.
 *
 * @param hasAuthority Whether the settings name an authority.
 */
export function tlsTroubleIn(error: unknown, hasAuthority: boolean): ServerTrouble | undefined {
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    const fault = /invalid peer certificate: (.*)/s.exec(cause.message)?.[1];
    if (fault !== undefined) return troubleOf(fault, hasAuthority);
    if (/InvalidContentType/.test(cause.message)) {
      return {
        reason: "an answer without TLS",
        next: "begin its address with http:// in place of https://",
      };
    }
    if (/invalid HTTP version|Expected HTTP\//.test(cause.message)) {
      return {
        reason: "an answer that is not HTTP, so it probably uses TLS",
        next: "begin its address with https:// in place of http://",
      };
    }
  }
  return undefined;
}

/** `fault` as rustls calls it. */
function troubleOf(fault: string, hasAuthority: boolean): ServerTrouble {
  if (/^UnknownIssuer/.test(fault)) {
    return {
      reason: "a certificate from an untrusted authority",
      next: hasAuthority
        ? "the file in --ca (SLEAP_RTC_CA, ca) belongs to another authority: ask the server's administrator for the right one"
        : "if it is your lab's own, give its certificate with --ca FILE or SLEAP_RTC_CA",
    };
  }
  if (/expired/i.test(fault)) {
    return {
      reason: "a certificate that has expired",
      next: "the server's administrator must renew it; if it is new, set this computer's clock",
    };
  }
  if (/not valid yet|NotValidYet/i.test(fault)) {
    return {
      reason: "a certificate that is not valid yet",
      next: "check this computer's clock",
    };
  }
  if (/not valid for (any )?name|NotValidForName/i.test(fault)) {
    const names = [...fault.matchAll(/(?:DnsName|IpAddress)\("?([^")]+)"?\)/g)]
      .map(([, name]) => name);
    return {
      reason: `a certificate for ${names.length === 0 ? "another name" : names.join(", ")}`,
      next: "use the certificate's name in the server's address",
    };
  }
  return {
    reason: `a certificate that cannot be trusted (${fault})`,
    next: "the server's administrator must give it one for its name, signed by an authority",
  };
}
