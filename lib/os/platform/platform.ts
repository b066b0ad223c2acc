/**
 * The rules in which Linux, macOS and Windows differ. The files of this folder take a `Platform` as
 * their last parameter, so tests can apply each system's rules on any system.
 */

import { posix, win32 } from "node:path";

/** The meaning of an operating system error. */
export type SystemErrorKind =
  | "bad_path"
  | "busy"
  | "emptying"
  | "full_disk"
  | "hiccup"
  | "no_flush"
  | "no_locks"
  | "privacy"
  | "quota"
  | "stale_file"
  | "unwritable_disk";

/** One operating system's rules. */
export interface Platform {
  readonly path: typeof posix;
  /** Whether `Path` and `PATH` are the same environment variable. */
  readonly foldsVariableNames: boolean;
  /** Whether the shell expands `*`, `?` and `~` before the program sees them. */
  readonly shellExpands: boolean;
  /** Whether a file's mode says who can read it. */
  readonly hasModes: boolean;
  /** Whether only a file that is open for writing can be flushed to the disk. */
  readonly syncNeedsWriting: boolean;
  /** How a process and its descendants are ended together. */
  readonly processTrees: "group" | "job_object";
  /** Whether a process can handle a signal that another sends. If not, any signal kills it. */
  readonly deliversSignals: boolean;
  /** Whether a fork of a process that has imported PyTorch can use the GPU. */
  readonly forksTrainers: boolean;
  /** Whether PyTorch has NCCL, through which Lightning trains on several GPUs. */
  readonly hasNccl: boolean;
  /** Whether `/proc` describes processes. */
  readonly hasProc: boolean;
  /** The signals of a closed terminal that a worker should treat as SIGTERM. */
  readonly closeSignals: readonly Deno.Signal[];
  /** The address that accepts IPv4 connections on every interface, and IPv6 too if one socket can. */
  readonly anyAddress: string;
  readonly executableSuffix: string;
  /** The folder of a Python environment that holds its programs. */
  readonly pythonPrograms: string;
  /**
   * Folders whose files Deno opens only with all permissions. `any` if the path cannot show this.
   */
  readonly guardedFolders: readonly string[] | "any";
  /** Error numbers by meaning. */
  readonly errors: Readonly<Record<SystemErrorKind, readonly number[]>>;
}

const LINUX: Platform = {
  path: posix,
  foldsVariableNames: false,
  shellExpands: true,
  hasModes: true,
  syncNeedsWriting: false,
  processTrees: "group",
  deliversSignals: true,
  forksTrainers: true,
  hasNccl: true,
  hasProc: true,
  // A closed terminal ends a worker at once. Its trainers continue, and it reattaches to them.
  closeSignals: [],
  anyAddress: "::",
  executableSuffix: "",
  pythonPrograms: "bin",
  guardedFolders: ["/dev", "/proc", "/sys"],
  errors: {
    bad_path: [],
    busy: [],
    emptying: [],
    // ENOSPC and EDQUOT.
    full_disk: [28, 122],
    // EIO, ETIMEDOUT and ESTALE.
    hiccup: [5, 110, 116],
    // EINVAL, ENOSYS and EOPNOTSUPP.
    no_flush: [22, 38, 95],
    // ENOLCK on NFS without a lock service, ENOSYS on Lustre, EOPNOTSUPP, and ENOTSUPP on Cray DVS.
    no_locks: [37, 38, 95, 524],
    privacy: [],
    // EDQUOT.
    quota: [122],
    // ESTALE: another computer has removed an open file from a network disk.
    stale_file: [116],
    // ENOENT, EIO, EACCES, ENODEV, EROFS, EHOSTDOWN and ESTALE.
    unwritable_disk: [2, 5, 13, 19, 30, 112, 116],
  },
};

const MACOS: Platform = {
  ...LINUX,
  forksTrainers: false,
  hasNccl: false,
  hasProc: false,
  guardedFolders: ["/dev"],
  errors: {
    ...LINUX.errors,
    // ENOSPC and EDQUOT.
    full_disk: [28, 69],
    hiccup: [5, 60, 70],
    // EINVAL, ENOTTY, ENOTSUP and EOPNOTSUPP. Deno asks for F_FULLFSYNC, which most shares lack.
    no_flush: [22, 25, 45, 102],
    // ENOTSUP, ENOLCK, ENOSYS and EOPNOTSUPP.
    no_locks: [45, 77, 78, 102],
    // EPERM: the user has not allowed this program into a folder such as Documents.
    privacy: [1],
    quota: [69],
    stale_file: [70],
    // ENOENT, EIO, EACCES, ENODEV, EROFS, EHOSTDOWN and ESTALE.
    unwritable_disk: [2, 5, 13, 19, 30, 64, 70],
  },
};

const WINDOWS: Platform = {
  path: win32,
  foldsVariableNames: true,
  shellExpands: false,
  hasModes: false,
  syncNeedsWriting: true,
  processTrees: "job_object",
  deliversSignals: false,
  forksTrainers: false,
  hasNccl: false,
  hasProc: false,
  closeSignals: ["SIGHUP"],
  // There `::` refuses IPv4, and Deno has no option to change that.
  anyAddress: "0.0.0.0",
  executableSuffix: ".exe",
  pythonPrograms: "Scripts",
  // Network shares are guarded, and any drive letter may be mapped to one.
  guardedFolders: "any",
  errors: {
    // Empty drive, unknown server, lost share, unknown share, invalid name, invalid path, name too
    // long, not a folder, and wrong password for a share.
    bad_path: [21, 53, 64, 67, 123, 161, 206, 267, 1326],
    // Access denied, sharing violation and lock violation: a virus scanner has the file open.
    busy: [5, 32, 33],
    // Folder not empty: a removed file stays in its folder until the scanner closes it.
    emptying: [145],
    // Disk full, in two forms, and quota exceeded.
    full_disk: [39, 112, 1295],
    // Unexpected network error, lost share and timeout.
    hiccup: [59, 64, 121],
    // Invalid function and not supported.
    no_flush: [1, 50],
    no_locks: [1, 50],
    privacy: [],
    quota: [1295],
    stale_file: [],
    // File or path not found, access denied, write-protected, empty drive, read fault, unknown
    // server and lost share.
    unwritable_disk: [2, 3, 5, 19, 21, 30, 53, 64],
  },
};

/** The rules of each supported system. */
export const PLATFORMS = { linux: LINUX, darwin: MACOS, windows: WINDOWS } as const;

/** The rules of this computer. */
export const PLATFORM: Platform = Deno.build.os === "windows" || Deno.build.os === "darwin"
  ? PLATFORMS[Deno.build.os]
  : LINUX;

/** Whether `error` is an error of the operating system with that meaning. */
export function isSystemError(error: unknown, kind: SystemErrorKind, platform = PLATFORM): boolean {
  if (!(error instanceof Error)) return false;
  // `node:fs` calls an error UNKNOWN if it has no name for its number, as for EDQUOT.
  const number = "code" in error && error.code === "UNKNOWN" && "errno" in error
    ? -Number(error.errno)
    : Number(/\(os error (\d+)\)/.exec(error.message)?.[1]);
  return platform.errors[kind].includes(number);
}
