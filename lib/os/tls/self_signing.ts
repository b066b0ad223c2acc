/**
 * Creates a port's self-signed certificate. This is the only file that imports `@peculiar/x509`.
 */

// The library needs this polyfill before it is loaded.
import "reflect-metadata";
import {
  BasicConstraintsExtension,
  PemConverter,
  SubjectAlternativeNameExtension,
  X509CertificateGenerator,
} from "@peculiar/x509";
import { DAY_MS } from "../../base/time.ts";
import { PORT_NAME } from "./port_certificate.ts";

/** The tolerated clock skew between machines. */
const CLOCK_DIFFERENCE_MS = 7 * DAY_MS;
/** Longer than a worker or a server runs. */
const LASTS_MS = 3_650 * DAY_MS;
const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;

/** A certificate and its key, as PEM. */
export interface PortCertificate {
  readonly cert: string;
  readonly key: string;
}

/** Creates a key and a certificate that is valid now. */
export async function makePortCertificate(nowMs: number): Promise<PortCertificate> {
  const keys = await crypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
  const certificate = await X509CertificateGenerator.createSelfSigned({
    name: "CN=sleap-rtc",
    notBefore: new Date(nowMs - CLOCK_DIFFERENCE_MS),
    notAfter: new Date(nowMs + LASTS_MS),
    signingAlgorithm: ALGORITHM,
    keys,
    // rustls rejects a certificate that lacks either.
    extensions: [
      new BasicConstraintsExtension(false, undefined, true),
      new SubjectAlternativeNameExtension([{ type: "dns", value: PORT_NAME }]),
    ],
  });
  const key = await crypto.subtle.exportKey("pkcs8", keys.privateKey);
  return {
    cert: certificate.toString("pem"),
    key: `${PemConverter.encode(key, PemConverter.PrivateKeyTag)}\n`,
  };
}
