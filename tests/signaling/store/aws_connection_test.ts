/** Tests which proxy the calls to AWS use. */

import { deepEqual, match } from "node:assert/strict";
import { awsHandlerOptions, proxyAdvice } from "../../../signaling/store/aws_connection.ts";

const PROXY = "http://proxy.test:3128";
const environments: [Record<string, string>, proxyEnv: object | undefined, advice: RegExp][] = [
  [{}, undefined, /^$/],
  [{ HTTPS_PROXY: PROXY, NO_PROXY: "lab" }, { https_proxy: PROXY, no_proxy: "lab" }, /check the/],
  [{ all_proxy: "proxy.test:3128" }, { http_proxy: PROXY, https_proxy: PROXY, no_proxy: "" }, /./],
  [{ all_proxy: "socks5h://proxy.test" }, undefined, /yours was ignored/],
];
for (const [variables, proxyEnv, advice] of environments) {
  Deno.test(`calls to AWS with ${JSON.stringify(variables)}`, () => {
    const env = (name: string) => variables[name];
    const { httpsAgent } = awsHandlerOptions({ connectMs: 1, responseMs: 1 }, env);
    deepEqual(httpsAgent, proxyEnv && { proxyEnv });
    match(proxyAdvice(env), advice);
  });
}
