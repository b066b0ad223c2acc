/** Separates a test process from the folders, variables and programs of the user who runs it. */

import { existsSync, mkdtempSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { basename, delimiter, join, resolve } from "node:path";
import { HAS_PERMISSIONS } from "./permissions.ts";

type Variables = Readonly<Record<string, string>>;

const IS_WINDOWS = Deno.build.os === "windows";

/** The variables that name a program for tests. A relative path must survive the change of folder. */
const PROGRAM_VARIABLE = /^(SLEAP_NN|SLEAP_RTC_E2E_BIN|(SLEAP|MOTO|MOVEMENT|ORIGINAL)_PYTHON)$/;

/** The variables that tests inherit. All others are removed. */
const INHERITED = [
  PROGRAM_VARIABLE,
  // Options of the tests.
  /^(TEST_\w+|GOLDEN|UPDATE_TRANSCRIPTS)$/,
  // Deno's coverage and the package registry.
  /^(DENO_(COVERAGE_DIR|CERT|AUTH_TOKENS)|NPM_CONFIG_\w+|NODE_EXTRA_CA_CERTS)$/i,
  // What installed tools need. Under sudo, git reads another user's clone only with SUDO_UID.
  /^(LD_LIBRARY_PATH|PYENV_(ROOT|VERSION)|SUDO_UID)$/,
  /^(SystemRoot|SystemDrive|windir|ComSpec|PATHEXT|ProgramData|ProgramFiles|USERNAME|WINE\w+)$/i,
];

/** The commands by which the product reaches a Slurm cluster. */
export const SLURM_PROGRAMS = ["sbatch", "scancel", "scontrol", "sinfo", "squeue"];

/** The product looks for these on PATH. A test that needs one provides its own. */
const HIDDEN_PROGRAMS = [
  ...["sleap", "sleap-nn", "sleap-rtc"],
  ...["sleap-track", "sleap-train", "sleap-nn-track", "sleap-nn-train"],
  ...["nvidia-modprobe", "nvidia-smi"],
  // Sleep inhibitors.
  ...["caffeinate", "gnome-session-inhibit", "systemd-inhibit"],
  // The desktop.
  ...["notify-send", "open", "osascript", "xdg-open"],
  // Service managers.
  ...["journalctl", "launchctl", "loginctl", "systemctl"],
  ...SLURM_PROGRAMS,
];

/** The product also looks for these files of NVIDIA's driver outside PATH. */
const DRIVER_FILE = /^(nvidia-(smi|modprobe)(\.exe)?|libnvidia-ml\.so\.1|nvml\.dll)$/;

/** The function that keeps Windows awake. */
const WINDOWS_INHIBITOR = "SetThreadExecutionState";

/** Tests put temporary paths in shebang lines and socket addresses, which need them short and plain. */
const PLAIN_PATH = /^[\w./-]{1,32}$/;

/** The proxy settings of the user who runs the tests, for a process that downloads a package. */
export const DOWNLOAD_VARIABLES: Variables = Object.fromEntries(
  Object.entries(HAS_PERMISSIONS ? Deno.env.toObject() : {})
    .filter(([name]) => /^(https?|all|no)_proxy$/i.test(name)),
);

/** The PATH of the user who runs the tests, for a test that asks for an installed program by name. */
export const MACHINE_PATH = HAS_PERMISSIONS ? Deno.env.get("PATH") ?? "" : "";

/**
 * Gives this process empty current, home and temporary folders, fixed variables and a fixed umask,
 * and hides the machine's own programs and drivers.
 * Returns a function that undoes it, because `deno test` runs all its files in one process.
 */
export function isolate(): () => void {
  const outer = { variables: Deno.env.toObject(), cwd: Deno.cwd() };
  const umask = IS_WINDOWS ? undefined : Deno.umask(0o022);
  const parent = IS_WINDOWS || PLAIN_PATH.test(tmpdir()) ? tmpdir() : "/tmp";
  const root = Deno.realPathSync(mkdtempSync(join(parent, "test-")));
  const cwd = join(root, "cwd");
  const home = join(root, "home");
  const temporary = join(root, "tmp");
  for (const folder of [cwd, home, temporary]) Deno.mkdirSync(folder);
  if (!IS_WINDOWS) {
    // Root tests start programs as other users.
    Deno.chmodSync(root, 0o755);
    Deno.chmodSync(temporary, 0o1777);
    const registrySettings = join(homedir(), ".npmrc");
    if (existsSync(registrySettings)) Deno.symlinkSync(registrySettings, join(home, ".npmrc"));
  }
  replaceVariables({
    ...inheritedVariables(outer.variables),
    ...IS_WINDOWS
      ? { USERPROFILE: home, APPDATA: home, LOCALAPPDATA: home, TEMP: temporary, TMP: temporary }
      : { HOME: home, TMPDIR: temporary },
    PATH: searchPath(root),
    DENO_DIR: denoCache(),
    DENO_NO_UPDATE_CHECK: "1",
    LANG: "C.UTF-8",
    NO_COLOR: "1",
    // PyTorch's idle threads would spin, and take the cores from other tests.
    OMP_WAIT_POLICY: "PASSIVE",
    PYTHONDONTWRITEBYTECODE: "1",
    // Most stand-ins for sleap-nn are shell scripts.
    SLEAP_RTC_PLAIN_TRAINER: "1",
    TZ: "UTC",
  });
  Deno.chdir(cwd);
  const showDrivers = hideDrivers(root);

  return () => {
    showDrivers();
    Deno.chdir(outer.cwd);
    replaceVariables(outer.variables);
    if (umask !== undefined) Deno.umask(umask);
    // A failed test may keep its logs in the temporary folder.
    const isUsed = [...Deno.readDirSync(temporary)].length > 0;
    for (const folder of isUsed ? [cwd, home] : [root]) {
      Deno.removeSync(folder, { recursive: true });
    }
  };
}

function inheritedVariables(variables: Variables): Variables {
  return Object.fromEntries(
    Object.entries(variables)
      .filter(([name]) => INHERITED.some((pattern) => pattern.test(name)))
      .map(([name, value]) => {
        const isPath = PROGRAM_VARIABLE.test(name) && basename(value) !== value;
        return [name, isPath ? resolve(value) : value];
      }),
  );
}

function replaceVariables(variables: Variables): void {
  // Windows lists the current folder of each drive as `=C:`, which is not a valid name.
  const isValid = (name: string) => /^[^=]+$/.test(name);
  for (const name of Object.keys(Deno.env.toObject()).filter(isValid)) Deno.env.delete(name);
  for (const [name, value] of Object.entries(variables)) {
    if (isValid(name)) Deno.env.set(name, value);
  }
}

/** Returns PATH. A folder with a hidden program becomes one in `root` that links to the others. */
function searchPath(root: string): string {
  const path = Deno.env.get("PATH") ?? "";
  // Links need a privilege on Windows.
  if (IS_WINDOWS) return path;
  // On most systems, /bin is a link to /usr/bin.
  const replacements = new Map<string, string>();
  return path.split(delimiter).map((entry, index) => {
    if (!HIDDEN_PROGRAMS.some((name) => existsSync(join(entry, name)))) return entry;
    const folder = Deno.realPathSync(entry);
    const known = replacements.get(folder);
    if (known !== undefined) return known;
    const links = join(root, `bin${index}`);
    replacements.set(folder, links);
    Deno.mkdirSync(links);
    for (const { name } of Deno.readDirSync(folder)) {
      if (HIDDEN_PROGRAMS.includes(name)) continue;
      Deno.symlinkSync(join(folder, name), join(links, name));
    }
    return links;
  }).join(delimiter);
}

/**
 * Makes the GPU driver outside `root`, and Windows' inhibitor, seem absent to this process. Returns a
 * function that undoes it.
 */
function hideDrivers(root: string): () => void {
  const { dlopen, stat } = Deno;
  const isHidden = (path: string | URL) =>
    typeof path === "string" && DRIVER_FILE.test(basename(path)) && !path.startsWith(root);
  const absent = (path: string | URL) => new Deno.errors.NotFound(`${path} is hidden from tests`);
  Deno.stat = (path) => isHidden(path) ? Promise.reject(absent(path)) : stat(path);
  Deno.dlopen = (path, symbols) => {
    if (isHidden(path) || WINDOWS_INHIBITOR in symbols) throw absent(path);
    return dlopen(path, symbols);
  };
  return () => void Object.assign(Deno, { dlopen, stat });
}

/** Returns Deno's cache, which child processes would otherwise look for in the new home. */
function denoCache(): string {
  const caches = Deno.env.get("XDG_CACHE_HOME") || Deno.env.get("LOCALAPPDATA") ||
    join(homedir(), Deno.build.os === "darwin" ? "Library/Caches" : ".cache");
  return resolve(Deno.env.get("DENO_DIR") || join(caches, "deno"));
}
