/** Lists everything that tests need besides Deno, and decides which skips are acceptable in CI. */

import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import process from "node:process";
import { hostAddresses } from "../lib/net/link/webrtc/host_address.ts";
import { installed } from "./suites/system/harness/daemon.ts";

interface Requirement {
  readonly advice: string;
  isMet(): boolean;
}

const IS_LINUX = Deno.build.os === "linux";
const NEEDS_ROOT = " (needs root)";
const NEEDS_NON_ROOT = " (needs a non-root user)";

const REQUIREMENTS = {
  bwrap: program("bwrap"),
  cc: { advice: "install a C compiler on Linux", isMet: () => IS_LINUX && !!installed("cc") },
  chromium: program("chromium", "chromium-browser", "google-chrome"),
  curl: program("curl"),
  fuse: { advice: "provide /dev/fuse", isMet: () => existsSync("/dev/fuse") },
  haproxy: program("haproxy"),
  "installed program": variable("SLEAP_RTC_E2E_BIN", "an installed sleap-rtc"),
  ip: program("ip"),
  ipv6: {
    advice: "enable IPv6 on the loopback interface",
    isMet: () => Deno.networkInterfaces().some(({ address }) => address === "::1"),
  },
  jq: program("jq"),
  moto: variable("MOTO_PYTHON", "a Python that has the packages in .ci/python/moto.txt"),
  movement: variable("MOVEMENT_PYTHON", "a Python that has the movement package"),
  network: {
    advice: "connect to an IPv4 network",
    isMet: () => hostAddresses().some((address) => /^(?!127\.)\d+\./.test(address)),
  },
  nft: program("nft"),
  original: variable("ORIGINAL_PYTHON", "a Python that has the original sleap-rtc 0.0.7"),
  prometheus: program("prometheus"),
  promtool: program("promtool"),
  python: program("python3"),
  redis: program("redis-server", "valkey-server"),
  "sleap-io": variable("SLEAP_PYTHON", "a Python that has sleap-nn and sleap-io"),
  "sleap-nn": variable("SLEAP_NN", "the sleap-nn executable"),
  slurm: {
    advice: "install slurmctld, slurmd, slurm-client and munge",
    isMet: () => ["slurmctld", "slurmd", "sbatch", "munged"].every((name) => installed(name)),
  },
  strace: program("strace"),
  "systemd-analyze": program("systemd-analyze"),
  tun: { advice: "provide /dev/net/tun", isMet: () => existsSync("/dev/net/tun") },
  "user namespaces": {
    advice: "allow unprivileged user namespaces on Linux",
    isMet: () => canMount("--map-root-user"),
  },
  uv: program("uv"),
  wget: program("wget"),
} satisfies Record<string, Requirement>;

type RequirementName = keyof typeof REQUIREMENTS;
type TestOptions = { readonly name: string; readonly ignore: boolean };

/** Whether any of the requirements is missing. Use it as a test's `ignore` option. */
export function lacks(...names: readonly RequirementName[]): boolean {
  return names.some((name) => !REQUIREMENTS[name].isMet());
}

/** Options for a test that mounts disks or creates networks. */
export function needsRoot(name: string, ...others: readonly RequirementName[]): TestOptions {
  return { name: name + NEEDS_ROOT, ignore: !isPrivileged() || lacks(...others) };
}

/** Options for a test of POSIX file permissions, which do not apply to root. */
export function needsNonRoot(name: string): TestOptions {
  return { name: name + NEEDS_NON_ROOT, ignore: Deno.build.os === "windows" || Deno.uid() === 0 };
}

/** Whether CI may skip the named test. Only Linux can run the whole suite. */
export function isExpectedSkip(name: string): boolean {
  return !IS_LINUX || (name.endsWith(NEEDS_ROOT) && !isPrivileged()) ||
    (name.endsWith(NEEDS_NON_ROOT) && Deno.uid() === 0);
}

/** One line of advice for each missing requirement that is not in `except`. */
export function missingRequirements(except: readonly string[] = []): string[] {
  return Object.entries(REQUIREMENTS).filter(([name, { isMet }]) =>
    !except.includes(name) && !isMet()
  )
    .map(([name, { advice }]) => `Missing ${name}: ${advice}.`);
}

function program(...names: readonly string[]): Requirement {
  return { advice: `install ${names.join(" or ")}`, isMet: () => !!installed(...names) };
}

function variable(name: string, value: string): Requirement {
  return { advice: `set ${name} to the path of ${value}`, isMet: () => !!Deno.env.get(name) };
}

/** Root in an unprivileged container cannot mount, and counts as an ordinary user. */
function isPrivileged(): boolean {
  return Deno.uid() === 0 && canMount();
}

/** Tries a mount in a private namespace, which disappears with the process. */
function canMount(...flags: readonly string[]): boolean {
  if (!IS_LINUX) return false;
  const folder = Deno.makeTempDirSync();
  try {
    const args = [...flags, "--mount", "mount", "-t", "tmpfs", "tmpfs", folder];
    return spawnSync("unshare", args).status === 0;
  } finally {
    Deno.removeSync(folder);
  }
}

// Fails unless every requirement is met, except for those that the arguments name.
if (import.meta.main) {
  const missing = missingRequirements(Deno.args);
  for (const line of missing) process.stderr.write(`${line}\n`);
  process.exitCode = missing.length === 0 ? 0 : 1;
}
