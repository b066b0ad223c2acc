/**
 * Selects the CPU in sleap-nn's arguments. No variable hides Apple's GPU safely: with
 * `SLEAP_NN_DISABLE_MPS`, sleap-nn 0.3.5 cannot import recent versions of PyTorch.
 */

const ACCELERATOR = "++trainer_config.trainer_accelerator=";

/** The options of a prediction on the CPU. */
const CPU_PREDICTION_ARGS = ["--device", "cpu"] as const;

/** Changes the arguments of a training or prediction so that it runs on the CPU. */
export function withCpuDevice(args: readonly string[]): string[] {
  if (args[0] !== "train") return [...args, ...CPU_PREDICTION_ARGS];
  return args.map((arg) => arg.startsWith(ACCELERATOR) ? `${ACCELERATOR}cpu` : arg);
}
