/** The program trusts the system's certificate store, which `SSL_CERT_FILE` replaces for the test. */

import { equal, match } from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { startSignaling } from "../../../signaling/server.ts";
import { startProxy } from "../../net/paths/fake_proxy.ts";
import {
  AUTHORITY,
  CERTIFICATE,
  CERTIFICATE_KEY,
  OTHER_AUTHORITY,
} from "../../signaling/test_certificate.ts";
import { withFolder } from "../../support/condition.ts";

const MAIN = fileURLToPath(new URL("../../../main.ts", import.meta.url));

Deno.test("a CA in the system store is trusted over HTTP and WebSocket, through SOCKS", () =>
  withFolder(async (folder) => {
    const server = await startSignaling({
      hostname: "127.0.0.1",
      port: 0,
      dataFolder: join(folder, "signal"),
      store: "memory",
      tls: { cert: CERTIFICATE, key: CERTIFICATE_KEY },
    }, SILENT_LOG);
    // The SOCKS library loads on demand, which only the installed program can check.
    await using proxy = await startProxy();
    const store = join(folder, "store.pem");
    const installed = Deno.env.get("SLEAP_RTC_E2E_BIN");
    const run = async (authority: string, command: string) => {
      await Deno.writeTextFile(store, authority);
      const { code, stderr } = await new Deno.Command(installed || Deno.execPath(), {
        args: [...installed ? [] : ["run", "-A", MAIN], command, "--server", server.url],
        env: {
          SLEAP_RTC_HOME: join(folder, "home"),
          SSL_CERT_FILE: store,
          https_proxy: `socks5h://127.0.0.1:${proxy.port}`,
        },
      }).output();
      return { code, errors: new TextDecoder().decode(stderr) };
    };
    try {
      match((await run(OTHER_AUTHORITY, "create-room")).errors, /untrusted authority/);
      for (const command of ["create-room", "discover"]) {
        const { code, errors } = await run(AUTHORITY, command);
        equal(code, 0, errors);
      }
      match(proxy.requests.join(), /^SOCKS /);
    } finally {
      await server.stop();
    }
  }));
