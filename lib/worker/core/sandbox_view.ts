/**
 * Decides which paths a sandboxed job can see, and builds the arguments for bwrap(1). It does not
 * check that the paths exist.
 */

import { NO_CUDA_DEVICES } from "../../sleap/runner/runner_command.ts";

/** Programs, libraries, and the files that GPU drivers read. */
const SYSTEM = [
  ...["/usr", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/libx32", "/opt", "/sys"],
  // NCCL's default topology in a virtual machine.
  "/var/run/nvidia-topologyd",
  // The NixOS equivalents.
  ...["/nix/store", "/run/opengl-driver"],
];

/** Listed individually, because `/etc` also has password hashes, keys and perhaps the invite. */
const SETTINGS = [
  ...["ld.so.cache", "ld.so.conf", "ld.so.conf.d", "alternatives"],
  ...["passwd", "group", "nsswitch.conf", "hosts", "host.conf", "resolv.conf", "gai.conf"],
  ...["services", "protocols", "localtime", "timezone", "locale.conf", "os-release", "mime.types"],
  ...["ssl/certs", "ssl/cert.pem", "ssl/openssl.cnf", "ca-certificates", "crypto-policies"],
  ...["pki/ca-trust/extracted", "pki/tls/certs", "pki/tls/cert.pem", "pki/tls/openssl.cnf"],
  ...["fonts", "OpenCL", "vulkan", "glvnd", "R"],
].map((name) => `/etc/${name}`);

/** The sandbox has its own `/proc` and `/dev`, which no host path may be mounted over. */
const PRIVATE_MOUNTS = ["/proc", "/dev"];

/** Variables with colon-separated paths of programs, libraries and certificates. */
const PATH_VARIABLES = [
  ...["PATH", "LD_LIBRARY_PATH", "LD_PRELOAD", "PYTHONPATH", "VIRTUAL_ENV", "CONDA_PREFIX"],
  ...["CUDA_HOME", "CUDA_PATH"],
  ...["SSL_CERT_FILE", "SSL_CERT_DIR", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"],
];
/** Variables with files that NCCL reads. Its settings files can set them too. */
const NCCL_FILE_VARIABLE = /^NCCL_((TOPO|GRAPH)_FILE|\w+_PLUGIN|IBVERBS_LIB)$/;
/** Variables that name the temporary folder. */
const TEMP_VARIABLES = ["TMPDIR", "TEMP", "TMP"];

/** NVIDIA devices (cards, Jetson and WSL2), and those of AMD and Intel. */
const GPU_DEVICE = /^(nvidia.*|nvhost.*|nvgpu|nvmap|host1x-fence|dxg|dri|kfd)$/;

/** A process's environment variables. */
export type ProcessVariables = Readonly<Record<string, string>>;

/** A single file, and the same without links. */
export interface SingleFile {
  readonly path: string;
  readonly real: string;
}

/** The paths that a job needs. All are absolute. */
export interface SandboxNeeds {
  /** The home folder and its aliases. */
  readonly homes: readonly string[];
  readonly environment: ProcessVariables;
  /** Programs, their installations, and paths that the worker's owner has allowed. */
  readonly programs: readonly string[];
  /** The settings and libraries of the GPU's software. */
  readonly gpuFiles: readonly SingleFile[];
  /** Paths outside the job's folder that its inputs refer to. */
  readonly data: readonly string[];
  /** Files and folders of the job. */
  readonly inputs: readonly string[];
  readonly outputs: readonly string[];
  /** Names in `/dev`. */
  readonly devices: readonly string[];
  /** The worker's private folders and files, hidden wherever they are. */
  readonly secrets: { readonly folders: readonly string[]; readonly files: readonly string[] };
}

/** How a path is mounted. `empty` is a private tmpfs, and `blank` an empty file. */
export interface SeenPath {
  readonly path: string;
  readonly as: "read" | "write" | "device" | "empty" | "blank";
  /** The folder to mount there, if it differs from `path`. Only with `read`. */
  readonly source?: string;
}

/**
 * Returns a job's mounts, parents before children, so the innermost decides how a path is seen.
 * Unlisted paths do not exist in the sandbox.
 */
export function seenPaths(needs: SandboxNeeds): SeenPath[] {
  const { homes, environment, programs, data, inputs, outputs, devices, secrets } = needs;
  const named = pathsIn(environment, PATH_VARIABLES);
  const isAroundHome = (path: string) => homes.some((home) => isWithin(path, home));
  const isOwn = (path: string) => PRIVATE_MOUNTS.some((folder) => isWithin(folder, path));
  const isSecret = (path: string) => secrets.folders.some((folder) => isWithin(folder, path));
  const gpuFiles = needs.gpuFiles
    .filter(({ real }) => !secrets.files.includes(real))
    .filter(({ path, real }) => ![path, real].some((name) => isSecret(name) || isOwn(name)))
    .flatMap(({ path, real }) => [path, real]);
  const as = (as: SeenPath["as"], paths: readonly string[]) => paths.map((path) => ({ path, as }));
  const seen = [
    ...as("read", [...SYSTEM, ...SETTINGS, ...gpuFiles]),
    // Never expose a folder that contains the whole home just for one program or video in it.
    ...as("read", [...named, ...programs].filter((path) => !isAroundHome(path) && !isOwn(path))),
    ...as("read", data.filter((path) => !isAroundHome(path) && !isSecret(path))),
    ...as("empty", ["/tmp", "/var/tmp", ...homes, ...pathsIn(environment, TEMP_VARIABLES)]),
    ...as("empty", secrets.folders),
    ...as("blank", secrets.files),
    ...as("read", inputs),
    ...as("write", outputs),
    ...as("device", devices.filter((name) => GPU_DEVICE.test(name)).map((name) => `/dev/${name}`)),
  ];
  // If a path is listed twice, the later entry wins.
  const byPath = new Map(seen.map((each) => [each.path, each]));
  byPath.delete("/");
  const kept: SeenPath[] = [];
  for (
    const each of [...byPath.values()].toSorted((one, other) => one.path < other.path ? -1 : 1)
  ) {
    const around = kept.findLast(({ path }) => isWithin(path, each.path))?.as;
    const isShown = around === "read" || around === "write";
    const isNeeded = each.as === "read" ? around !== "read" : each.as !== "blank" || isShown;
    if (isNeeded) kept.push(each);
  }
  return kept;
}

/**
 * Removes the GPUs that a job was not given from the names in `/dev`, because a job can ignore
 * `CUDA_VISIBLE_DEVICES`. All are kept if the job's device files are unknown.
 *
 * @param gpus The worker's GPUs, each with the N of its `/dev/nvidiaN` if known.
 */
export function devicesFor(
  devices: readonly string[],
  environment: ProcessVariables,
  gpus: readonly { readonly uuid: string; readonly minor?: number }[],
): readonly string[] {
  const visible = environment["CUDA_VISIBLE_DEVICES"] ?? "";
  if (visible === NO_CUDA_DEVICES) {
    return devices.filter((name) => !GPU_DEVICE.test(name));
  }
  const own = visible.split(",")
    .map((named) => gpus.find(({ uuid }) => uuid === named)?.minor);
  if (own.includes(undefined)) return devices;
  const names = own.map((minor) => `nvidia${minor}`);
  return devices.filter((name) => !/^nvidia\d+$/.test(name) || names.includes(name));
}

/**
 * Returns the folders where libraries cache downloaded models. A job can read them and add to its
 * own view, but other jobs see neither its additions nor a token stored next to them.
 */
export function modelCaches(environment: ProcessVariables, home: string): string[] {
  const caches = environment["XDG_CACHE_HOME"] ?? `${home}/.cache`;
  const torch = environment["TORCH_HOME"] ?? `${caches}/torch`;
  const huggingFace = environment["HF_HOME"] ?? `${caches}/huggingface`;
  const hub = environment["HF_HUB_CACHE"] ?? environment["HUGGINGFACE_HUB_CACHE"];
  return [`${torch}/hub/checkpoints`, hub ?? `${huggingFace}/hub`];
}

/** Returns the files from which NCCL takes its settings. It silently skips one that is missing. */
export function ncclSettings(environment: ProcessVariables, home: string): string[] {
  const own = environment["NCCL_CONF_FILE"] || `${home}/.nccl.conf`;
  return [own, "/etc/nccl.conf"].filter((path) => path.startsWith("/"));
}

/** Returns the files that NCCL's variables name. */
export function ncclFiles(variables: Partial<ProcessVariables>): string[] {
  return Object.entries(variables)
    .flatMap(([name, value = ""]) => NCCL_FILE_VARIABLE.test(name) ? value.split(",") : [])
    .filter((path) => path.startsWith("/"));
}

/** The folder of Matplotlib's font lists. Without one, each job would scan all fonts again. */
export function fontCache(environment: ProcessVariables, home: string): string {
  const caches = environment["XDG_CACHE_HOME"] ?? `${home}/.cache`;
  return environment["MPLCONFIGDIR"] ?? `${caches}/matplotlib`;
}

const OPTIONS: Readonly<Record<SeenPath["as"], (path: string, source: string) => string[]>> = {
  // A missing source is skipped.
  read: (path, source) => ["--ro-bind-try", source, path],
  write: (path) => ["--bind", path, path],
  device: (path) => ["--dev-bind", path, path],
  empty: (path) => ["--tmpfs", path],
  blank: (path) => ["--ro-bind", "/dev/null", path],
};

/**
 * Returns the bubblewrap arguments to run a program with the mounts `paths`, starting in `folder`.
 */
export function bubblewrapArgs(paths: readonly SeenPath[], folder: string): string[] {
  return [
    ...["--unshare-user-try", "--unshare-pid", "--unshare-ipc", "--cap-drop", "ALL"],
    "--die-with-parent",
    // A job that runs as root could otherwise write sysctls that make the kernel run programs.
    ...["--proc", "/proc", "--ro-bind-try", "/proc/sys", "/proc/sys", "--dev", "/dev"],
    ...paths.flatMap(({ path, as, source = path }) => OPTIONS[as](path, source)),
    ...["--dir", folder, "--chdir", folder, "--"],
  ];
}

function pathsIn(environment: ProcessVariables, names: readonly string[]): string[] {
  const places = names.flatMap((name) => environment[name]?.split(":") ?? []);
  return places.filter((path) => path.startsWith("/")).map((path) =>
    path.replace(/(?<=.)\/+$/, "")
  );
}

/** Whether `path` is `folder` or below it, compared as strings. */
function isWithin(folder: string, path: string): boolean {
  return path === folder || path.startsWith(folder === "/" ? "/" : `${folder}/`);
}
