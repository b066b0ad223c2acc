/** Configures the AWS SDK's HTTP handler, which ignores the proxy variables by itself. */

import type { AgentOptions } from "node:http";

/** The options of the SDK's `requestHandler`. */
export interface AwsHandlerOptions {
  readonly connectionTimeout: number;
  readonly requestTimeout: number;
  readonly throwOnRequestTimeout: true;
  readonly httpAgent?: AgentOptions;
  readonly httpsAgent?: AgentOptions;
}

/** A proxy adds round trips, which the SDK counts as connecting. */
const PROXY_EXTRA_MS = 1_000;

type Environment = (name: string) => string | undefined;
const SYSTEM_ENV: Environment = (name) => Deno.env.get(name);

/** Returns the handler's options, with agents that use the environment's HTTP proxy if it has one. */
export function awsHandlerOptions(
  { connectMs, responseMs }: { readonly connectMs: number; readonly responseMs: number },
  env = SYSTEM_ENV,
): AwsHandlerOptions {
  const proxyEnv = proxyVariables(env);
  const extraMs = proxyEnv === undefined ? 0 : PROXY_EXTRA_MS;
  return {
    connectionTimeout: connectMs + extraMs,
    requestTimeout: responseMs + extraMs,
    throwOnRequestTimeout: true,
    ...proxyEnv && { httpAgent: { proxyEnv }, httpsAgent: { proxyEnv } },
  };
}

/** Returns a sentence to add to a failure, with a leading space, if the environment names a proxy. */
export function proxyAdvice(env = SYSTEM_ENV): string {
  if (proxyVariables(env) !== undefined) return " Also check the proxy variables.";
  return (proxyFor("https", env) ?? proxyFor("http", env)) === undefined
    ? ""
    : " Calls to AWS can use only an HTTP or HTTPS proxy, so yours was ignored.";
}

/** The agents read neither `all_proxy` nor an address without a scheme, and cannot use SOCKS. */
function proxyVariables(env: Environment): Record<string, string> | undefined {
  const proxies = (["http", "https"] as const).flatMap((scheme) => {
    const url = proxyFor(scheme, env) ?? "";
    return /^https?:/.test(url) && URL.canParse(url) ? [[`${scheme}_proxy`, url]] : [];
  });
  const no_proxy = env("no_proxy") || env("NO_PROXY") || "";
  return proxies.length === 0 ? undefined : { ...Object.fromEntries(proxies), no_proxy };
}

function proxyFor(scheme: "http" | "https", env: Environment): string | undefined {
  const value = [`${scheme}_proxy`, "all_proxy"]
    .flatMap((name) => [env(name), env(name.toUpperCase())]).find(Boolean);
  return value === undefined || value.includes("://") ? value : `http://${value}`;
}
