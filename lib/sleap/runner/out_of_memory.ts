/** Recognizes that a trainer ran out of GPU memory, and words the retries with a smaller batch. */

const OUT_OF_MEMORY = new RegExp(
  [
    // PyTorch's allocators, and CUDA's own allocations, such as that of a context.
    /\bOutOfMemoryError\b|(CUDA|HIP|MPS backend|(CUDA|HIP)( driver)? error:) out of memory/,
    /CU(BLAS|DNN|SOLVER|SPARSE)_STATUS_ALLOC_FAILED|CUFFT_ALLOC_FAILED/,
    // cuDNN 9
    /CUDNN_STATUS_INTERNAL_ERROR_DEVICE_ALLOCATION_FAILED/,
    // Metal: a failed command, and a tensor that exceeds the largest buffer.
    /CommandBufferCallbackErrorOutOfMemory|Invalid buffer size: [\d.]+ Gi?B/,
  ].map(({ source }) => source).join("|"),
);

/** cuDNN says this on a full GPU too, but also for other causes. One retry is cheap. */
const MAYBE_OUT_OF_MEMORY =
  /(GET|FIND) was unable to find an engine|Unable to find a valid cuDNN algorithm|CUDNN_STATUS_EXECUTION_FAILED/;

/** Stands for the batch size in {@linkcode BatchRetry.args}. */
export const BATCH_SIZE_SLOT = "{batch_size}";

/** The {@linkcode BatchRetry.step} of a shard. */
export const SHARD_STEP = "A shard";

/** How a stage is repeated with half the batch size if it runs out of GPU memory. */
export interface BatchRetry {
  /** Names the stage, as the start of a sentence. */
  readonly step: string;
  /** The batch size of the first attempt. */
  readonly size: number;
  /** Appended to the command. sleap-nn takes the last value of a repeated option. */
  readonly args: readonly string[];
  /** The file among the results that records the change. */
  readonly warnings: string;
  /** The file that gets the code of that warning. Absent in the orders of earlier releases. */
  readonly outcomes?: string | undefined;
  /** The folder of the model that the stage trains. It is emptied before a retry. */
  readonly folder?: string | undefined;
}

/** A stage that ran with a smaller batch than it was given. */
export interface BatchReduction {
  readonly step: string;
  readonly from: number;
  readonly to: number;
}

/** Returns whether a smaller batch may avoid an error. */
export function isOutOfGpuMemory(error: string): boolean {
  return namesGpuMemory(error) || MAYBE_OUT_OF_MEMORY.test(error);
}

/** Returns whether an error leaves no doubt that the GPU had too little memory. */
export function namesGpuMemory(error: string): boolean {
  return OUT_OF_MEMORY.test(error);
}

/** Returns the arguments that give a stage another batch size. */
export function batchSizeArgs({ args }: BatchRetry, size: number): string[] {
  return args.map((arg) => arg.replace(BATCH_SIZE_SLOT, String(size)));
}

/** Returns the line of a job's output that announces a retry. One that has records continues from them. */
export function retryNotice(from: number, to: number, hasRecords = false): string {
  const next = hasRecords ? "Continuing" : "Starting again";
  return `Out of GPU memory at batch size ${from}. ${next} with batch size ${to}.`;
}

/** Returns the warning among the results. Clients of earlier releases parse it. */
export function reductionWarning({ step, from, to }: BatchReduction): string {
  return `${step} ran out of GPU memory at batch size ${from}, and was repeated with batch size ${to}.`;
}

/** The same for a task that has started with the size that an earlier task of its job found. */
export function inheritedWarning(reduction: BatchReduction): string {
  // The merge reports equal warnings once, and this one does not say which shard it was.
  if (reduction.step === SHARD_STEP) return reductionWarning(reduction);
  const step = `${reduction.step} used a smaller batch, because an earlier one`;
  return reductionWarning({ ...reduction, step });
}
