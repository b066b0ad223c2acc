/**
 * The certificate of a port of ours, made anew for each life of the process: who is told of it over a link
 * trusts it, and nobody else needs to. The one file that imports `@peculiar/x509`.
 */

import { X509Certificate } from "node:crypto";
import { isSha256, type Sha256 } from "../../base/id.ts";
import { DAY_MS } from "../../base/time.ts";

/**
 * The name in every such certificate. Whoever connects trusts the authorities that everybody knows, too
 * (Deno adds ours to them), and none of those signs a name under `.invalid` (RFC 2606).
 */
export const PORT_NAME = "port.sleap-rtc.invalid";

/** Stands for the certificate of who connects: it has none, and proves who it is by the handshake. */
export const NO_CERTIFICATE: Sha256 = digestIn("0".repeat(64));

/** Clocks of two machines may differ by so much. */
const CLOCK_DIFFERENCE_MS = 7 * DAY_MS;
/** Longer than a worker runs. */
const LASTS_MS = 3_650 * DAY_MS;
const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;

/** A certificate and its key, as PEM. */
export interface PortCertificate {
  readonly cert: string;
  readonly key: string;
}

/** Makes one that is valid from now on. */
export async function makePortCertificate(nowMs: number): Promise<PortCertificate> {
  // Takes 150 ms to load, and who only dials ports needs none of it.
  const { BasicConstraintsExtension, SubjectAlternativeNameExtension, X509CertificateGenerator } =
    await import("@peculiar/x509");
  const keys = await crypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
  const certificate = await X509CertificateGenerator.createSelfSigned({
    name: "CN=sleap-rtc",
    notBefore: new Date(nowMs - CLOCK_DIFFERENCE_MS),
    notAfter: new Date(nowMs + LASTS_MS),
    signingAlgorithm: ALGORITHM,
    keys,
    // Without either of them rustls refuses it.
    extensions: [
      new BasicConstraintsExtension(false, undefined, true),
      new SubjectAlternativeNameExtension([{ type: "dns", value: PORT_NAME }]),
    ],
  });
  const key = new Uint8Array(await crypto.subtle.exportKey("pkcs8", keys.privateKey)).toBase64();
  return {
    cert: certificate.toString("pem"),
    key: `-----BEGIN PRIVATE KEY-----\n${key}\n-----END PRIVATE KEY-----\n`,
  };
}

/**
 * The digest by which both ends of a connection name a certificate.
 *
 * @throws {Error} Where the text is none.
 */
export function certificateDigest(cert: string): Sha256 {
  return digestIn(new X509Certificate(cert).fingerprint256.replaceAll(":", "").toLowerCase());
}

function digestIn(text: string): Sha256 {
  if (!isSha256(text)) throw new Error(`Expected a digest of 32 bytes, got ${text}`);
  return text;
}
