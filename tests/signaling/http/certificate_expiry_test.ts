/** Tests the server's warnings about its own certificate. */

import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { DAY_MS } from "../../../lib/base/time.ts";
import { checkCertificate } from "../../../signaling/http/certificate_expiry.ts";
import { AUTHORITY, CERTIFICATE } from "../test_certificate.ts";

Deno.test("certificate: the log asks for a restart from a week before its expiry", () => {
  const endMs = Date.parse(new X509Certificate(CERTIFICATE).validTo);
  const loggedOn = (day: number) => {
    let logged = "";
    checkCertificate(`${CERTIFICATE}\n${AUTHORITY}`, endMs + day * DAY_MS, {
      write: (level, message) => logged += `${level}: ${message}`,
    });
    return logged;
  };
  assert.equal(loggedOn(-8), "");
  assert.match(loggedOn(-6), /^warning: .*expires soon.*restart the server/);
  assert.match(loggedOn(1), /^error: .*has expired.*restart the server/);
});
