/**
 * Declares the properties that a worker publishes. Their types for readers and writers, their
 * comparisons in `condition.ts` and their reference in docs/dev/protocol.md all come from this table.
 * Peers of other versions may send other properties, which are passed on unchanged.
 */

interface ValueTypes {
  text: string;
  version: string;
  number: number;
  boolean: boolean;
  list: string[];
}
/** A property's type, which also determines how conditions compare it. */
export type PropertyType = keyof ValueTypes;

type Published = Record<string, ValueTypes[PropertyType] | null>;
type Declarations = Readonly<Record<string, readonly [type: PropertyType, meaning: string]>>;

const MACHINE = {
  worker_name: ["text", "The worker's name"],
  hostname: ["text", "Its computer's host name"],
  machine: ["text", "A hash of that computer, which differs between rooms"],
  sleap_rtc_version: ["version", "Its version of sleap-rtc"],
  capabilities: ["list", "The optional parts of the protocol that it supports"],
  mounts: ["list", "The labels of its shared folders"],
  keep_results_days: ["number", "How long it keeps undownloaded results; 36500 means for good"],
  has_webhook: ["boolean", "It has the lab's webhook"],
  rtc: ["text", "Its WebRTC library for links with clients"],
  direct_addresses: ["list", "The IP addresses of its TCP port"],
  direct_port: ["number", "That port's number"],
  direct_certificate: ["list", "That port's certificate, as lines of PEM"],
} as const satisfies Declarations;

/** `lib/worker/gpu/gpu_properties.ts` builds those that come from the driver. */
const GPU = {
  gpu_model: ["text", "The GPU's model, or `none`"],
  gpu_memory_mb: ["number", "Its total memory"],
  gpu_memory_used_mb: ["number", "Its used memory"],
  gpu_memory_free_mb: ["number", "The memory that a job could use"],
  gpu_index: ["number", "Its number in `nvidia-smi`"],
  gpu_uuid: ["text", "Its UUID"],
  gpu_in_use_by_others: ["boolean", "Another program uses it"],
  gpu_others: ["text", "Those programs, such as `bob's python`"],
  gpu_memory_others_mb: ["number", "The memory that they hold"],
  gpu_locked_by_others: ["boolean", "Another program holds it in exclusive mode"],
  gpu_fault: ["text", "Why it is out of service"],
  gpu_count: ["number", "The worker's number of GPUs, if it has several"],
  driver_version: ["version", "The NVIDIA driver"],
  cuda_version: ["version", "The newest CUDA that the driver supports"],
} as const satisfies Declarations;

const PROGRAMS = {
  runners: ["list", "The runners that the worker offers"],
  commands: ["list", "The programs that it offers to `run`"],
  supported_job_types: ["list", "Always `training` and `inference`"],
  is_sandboxed: ["boolean", "Jobs run in the sandbox"],
  only_own_jobs: ["boolean", "It has no sandbox, and takes only jobs from its own computer"],
  sleap_nn_version: ["version", "Its default sleap-nn"],
  sleap_nn_versions: ["list", "All its versions of sleap-nn, if it has several"],
  lacks_trainer_python: ["boolean", "It runs the default sleap-nn as a plain command"],
  tried_runner: ["text", "The runner of its self-test"],
  is_trying_trainer: ["boolean", "The self-test is running"],
  trainer_device: ["text", "The device on which the self-test passed"],
  trainer_fault: ["text", "Why the self-test failed"],
  failed_shortcuts: [
    "list",
    "The shortcuts that the self-test has turned off, each with the reason",
  ],
  untested_shortcuts: ["list", "The shortcuts that the versions of its default trainer do not get"],
  needs_restart: ["boolean", "sleap-rtc or a trainer was replaced while the worker ran"],
} as const satisfies Declarations;

const AVAILABILITY = {
  status: ["text", "The entry's status, which is a property only in filters and at the server"],
  free_at_ms: ["number", "When the GPU's job should end, since 1970"],
  time_left_ms: ["number", "The minimum time until the worker's time limit"],
  leaving: ["boolean", "It is drained or shutting down"],
  held_for: ["text", "The person who holds it"],
  held_until_ms: ["number", "When that hold ends, since 1970"],
  cpu_jobs: ["list", "The jobs that have released their GPUs, each as JSON"],
  has_tasks: ["boolean", "It stores task records"],
  runs: ["list", "Its latest runs, as `JOB STATE NUMBER WORKER KEEPER MAC`"],
} as const satisfies Declarations;

const POOL = {
  pool: ["text", "The scheduler that starts a pool's workers, such as `Slurm`"],
  pool_status: ["text", "The pool's status, as a phrase to follow its name"],
  pool_start_at_ms: ["number", "When its next worker should start, since 1970"],
  pool_reason: ["text", "Why that worker is pending, in the scheduler's words"],
  pool_gpus: ["number", "The number of GPUs of each worker"],
  pool_gpu_memory_mb: ["number", "The memory of their largest GPU"],
  started_by: ["text", "The peer ID of the pool that started this worker"],
} as const satisfies Declarations;

/** Each property's type and meaning. */
export const PROPERTIES = { ...MACHINE, ...GPU, ...PROGRAMS, ...AVAILABILITY, ...POOL };

/** The name of a declared property. */
export type PropertyName = keyof typeof PROPERTIES;
type ValueOf<Name extends PropertyName> = ValueTypes[(typeof PROPERTIES)[Name][0]];

const HAS_TYPE: Readonly<Record<PropertyType, (value: unknown) => boolean>> = {
  text: (value) => typeof value === "string",
  version: (value) => typeof value === "string",
  number: Number.isFinite,
  boolean: (value) => typeof value === "boolean",
  list: Array.isArray,
};

/** Returns a property's type, or `undefined` if it is not declared. */
export function propertyType(name: string): PropertyType | undefined {
  return isDeclared(name) ? PROPERTIES[name][0] : undefined;
}

/**
 * Returns a property of a worker's metadata or of a slot. A value of the wrong type counts as
 * missing, because it comes from another computer.
 */
export function propertyOf<Name extends PropertyName>(
  { properties }: { readonly properties: Readonly<Record<string, unknown>> },
  name: Name,
): ValueOf<Name> | undefined {
  const value = properties[name];
  return isValueOf(name, value) ? value : undefined;
}

/**
 * Returns properties to publish, in which null means unknown. An undeclared name or a wrong type
 * fails the type check, even inside a spread, which a type annotation would let through.
 */
export function declaredProperties<Given extends Published>(
  properties:
    & Given
    & { [Name in keyof Given]: Name extends PropertyName ? ValueOf<Name> | null : never },
): Published {
  return properties;
}

function isDeclared(name: string): name is PropertyName {
  return Object.hasOwn(PROPERTIES, name);
}

function isValueOf<Name extends PropertyName>(name: Name, value: unknown): value is ValueOf<Name> {
  return HAS_TYPE[PROPERTIES[name][0]](value);
}
