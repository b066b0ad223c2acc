/** Warns that the server's certificate is expiring. The server reads it only when it starts. */

import { X509Certificate } from "node:crypto";
import type { Log } from "../../lib/base/log.ts";
import { DAY_MS, HOUR_MS } from "../../lib/base/time.ts";

/** The interval between checks. */
export const CERTIFICATE_CHECK_MS = HOUR_MS;
/** Higher: the warning comes before an automatic renewal is due. Lower: less time to react. */
const WARNING_MS = 7 * DAY_MS;

/** Logs a warning in the last week of the first certificate in `pem`, and an error afterwards. */
export function checkCertificate(pem: string, wallMs: number, log: Log): void {
  const end = new Date(new X509Certificate(pem).validTo);
  const restMs = end.getTime() - wallMs;
  if (restMs > WARNING_MS) return;
  log.write(
    restMs > 0 ? "warning" : "error",
    `The TLS certificate in use ${restMs > 0 ? "expires soon" : "has expired"}. Renew it if you ` +
      "have not, and restart the server to load the new one.",
    { event: "certificate_expiry", valid_until: end.toISOString() },
  );
}
