/** Tests when a server also listens on IPv6. */

import { deepEqual } from "node:assert/strict";
import { listeningHost } from "../../../lib/cli/setup/listening_host.ts";

const IPV6 = "http://[2001:db8::10]:8080";
const rows: [host: string, url: string | undefined, anyAddress: string, string, warns?: true][] = [
  ["0.0.0.0", undefined, "::", "0.0.0.0"],
  ["0.0.0.0", "http://192.0.2.10:8080", "::", "0.0.0.0"],
  ["0.0.0.0", IPV6, "::", "::"],
  ["0.0.0.0", "https://both.test", "::", "::"],
  ["0.0.0.0", "https://ipv4.test", "::", "0.0.0.0"],
  ["0.0.0.0", "https://unknown.test", "::", "::"],
  ["0.0.0.0", "https://both.test", "0.0.0.0", "0.0.0.0"],
  ["0.0.0.0", IPV6, "0.0.0.0", "0.0.0.0", true],
  ["127.0.0.1", "https://both.test", "::", "127.0.0.1"],
  ["127.0.0.1", IPV6, "::", "127.0.0.1", true],
  ["::1", IPV6, "::", "::1"],
];
for (const [host, url, anyAddress, wanted, warns = false] of rows) {
  Deno.test(`--host ${host} for ${url}, where ${anyAddress} is any address`, async () => {
    let hasWarned = false;
    const chosen = await listeningHost(host, url, () => hasWarned = true, {
      anyAddress: () => anyAddress,
      hasIpv6: (name) =>
        name === "unknown.test"
          ? Promise.reject(new Error("ENOTFOUND"))
          : Promise.resolve(name === "both.test"),
    });
    deepEqual([chosen, hasWarned], [wanted, warns]);
  });
}
