/** Explains why a connection to the signaling server failed: its certificate, its scheme or a proxy. */

import { request } from "node:https";
import { type PeerCertificate, TLSSocket } from "node:tls";
import { SECOND_MS } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";
import { onDeadline } from "../../os/deadline.ts";
import { HandshakeClosed, isPortCertificate } from "../../os/tls/opportunistic_tls.ts";
import { ProxyError } from "./proxy_tunnel.ts";
import { ReverseProxyError } from "./reverse_proxy.ts";
import {
  connectionOptions,
  PLAIN_SERVER_VARIABLE,
  requestServer,
  type ServerAddress,
} from "./server_connection.ts";

/** For a further connection that finds out what is wrong. */
const INSPECT_MS = 3 * SECOND_MS;
/** The codes of OpenSSL's certificate checks. */
const CERTIFICATE_CODE = /CERT|^UNABLE_TO_|^INVALID_(CA|PURPOSE)$/;
const HTTP_ADVICE = "begin its address with http:// in place of https://";

/** The way back into a room whose server has moved. */
export const NEW_ADDRESS_ADVICE =
  "if its address has changed, run `sleap-rtc join --server NEW_URL` with your invite";

/** What is wrong with a server, and what to do next. */
export interface ConnectionProblem {
  readonly reason: string;
  readonly next: string;
}

/** Describes `error`, or returns `undefined` if it is an ordinary network failure. */
export async function explainConnectionError(
  error: unknown,
  address: ServerAddress,
  signal: AbortSignal,
): Promise<ConnectionProblem | undefined> {
  if (error instanceof ProxyError) return { reason: error.message, next: proxyAdvice(error) };
  if (error instanceof ReverseProxyError) return { reason: error.message, next: error.next };
  if (error instanceof HandshakeClosed) return await explainClosedHandshake(address, signal);
  const code = error instanceof Error && "code" in error ? String(error.code) : "";
  if (code === "ERR_SSL_WRONG_VERSION_NUMBER") {
    return {
      reason: "it sent an answer without TLS",
      next: HTTP_ADVICE,
    };
  }
  if (code === "HPE_INVALID_CONSTANT") {
    return {
      reason: "it sent an answer that is not HTTP, so it probably uses TLS",
      next: "begin its address with https:// in place of http://",
    };
  }
  if (!CERTIFICATE_CODE.test(code)) return explainBlockedNetwork(error);
  // Deno reports an expired certificate with the code of an unknown authority.
  const certificate = await readCertificate(address, signal);
  const { reason, next } = certificateProblem(code, certificate, address.authority !== undefined);
  return { reason: `it sent ${reason}`, next };
}

/** A server that is busy closes connections too, so only plain requests may be getting through. */
async function explainClosedHandshake(
  address: ServerAddress,
  ended: AbortSignal,
): Promise<ConnectionProblem | undefined> {
  const signal = AbortSignal.any([ended, AbortSignal.timeout(INSPECT_MS)]);
  const request = { path: "/health", signal };
  const [plain] = await Promise.allSettled([requestServer(address, { ...request, isPlain: true })]);
  if (plain.status === "rejected" || plain.value.status !== 200) return undefined;
  const [secure] = await Promise.allSettled([requestServer(address, request)]);
  if (secure.status === "fulfilled" || !(secure.reason instanceof HandshakeClosed)) {
    return undefined;
  }
  return {
    reason: "it answers plain HTTP, but closes each connection that offers encryption",
    next:
      "ask its administrator for an https:// address, or connect without encryption by setting " +
      `${PLAIN_SERVER_VARIABLE}=${new URL(address.server).origin}`,
  };
}

/** Describes the error with which macOS 15 and later keep a program off the local network. */
export function explainBlockedNetwork(
  error: unknown,
  os = Deno.build.os,
): ConnectionProblem | undefined {
  const isUnreachable = error instanceof Error &&
    /EHOSTUNREACH|No route to host/.test(error.message);
  if (os !== "darwin" || !isUnreachable) return undefined;
  return {
    reason: "there is no route to it, or macOS is blocking the local network",
    next: "check that it is on, and allow this program or its terminal in System Settings > " +
      "Privacy & Security > Local Network",
  };
}

function proxyAdvice({ needsCredentials, status }: ProxyError): string {
  if (needsCredentials) {
    return "give your credentials in that variable, as USER:PASSWORD@ before the host";
  }
  const bypass = "add the server to NO_PROXY if it is reachable directly";
  return status === 403
    ? `many proxies allow only port 443, so serve HTTPS on that port, or ${bypass}`
    : `check that variable and that the server is running, or ${bypass}`;
}

function certificateProblem(
  code: string,
  certificate: PeerCertificate | undefined,
  hasAuthority: boolean,
): ConnectionProblem {
  if (isPortCertificate(certificate)) {
    return { reason: "a certificate that it has made itself", next: HTTP_ADVICE };
  }
  const nowMs = systemClock.wallMs();
  if (Date.parse(certificate?.valid_to ?? "") < nowMs) {
    return {
      reason: "a certificate that has expired",
      next:
        "the server's administrator must renew it and restart the server; if it is new, set this computer's clock",
    };
  }
  if (Date.parse(certificate?.valid_from ?? "") > nowMs) {
    return { reason: "a certificate that is not valid yet", next: "check this computer's clock" };
  }
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID") {
    const names = certificate?.subjectaltname?.replace(/(DNS|IP Address):/g, "");
    return {
      reason: `a certificate for ${names || "another name"}`,
      next: "use the certificate's name in the server's address",
    };
  }
  if (/^UNABLE_TO_|SELF_SIGNED/.test(code)) {
    return {
      reason: "a certificate from an untrusted authority",
      next: hasAuthority
        ? "the file in --ca (SLEAP_RTC_CA, ca) belongs to another authority: ask the server's administrator for the right one"
        : "if it is your lab's own, give its certificate with --ca FILE or SLEAP_RTC_CA",
    };
  }
  return {
    reason: `a certificate that cannot be trusted (${code})`,
    next: "the server's administrator must give it one for its name, signed by an authority",
  };
}

/** Fetches the server's certificate without verifying it. The request carries no credentials. */
async function readCertificate(
  address: ServerAddress,
  signal: AbortSignal,
): Promise<PeerCertificate | undefined> {
  if (signal.aborted) return undefined;
  const { promise, resolve } = Promise.withResolvers<PeerCertificate | undefined>();
  const giveUp = () => resolve(undefined);
  using _deadline = onDeadline(INSPECT_MS, signal, giveUp);
  const options = connectionOptions({ server: address.server }, signal, {
    rejectUnauthorized: false,
  });
  const sent = request(`${address.server}/health`, {
    ...options,
    headers: { connection: "close" },
  });
  sent.on("error", giveUp);
  sent.on("response", ({ socket }) => {
    resolve(socket instanceof TLSSocket ? socket.getPeerCertificate() : undefined);
  });
  sent.end();
  return await promise.finally(() => sent.destroy());
}
