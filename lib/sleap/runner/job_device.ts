/** Tells a trainer how many GPUs it must use, and reads from its output which device it does use. */

/** The variable with the number of GPUs that a job was given. `required_gpus.py` checks them. */
export const GPUS_VARIABLE = "SLEAP_RTC_GPUS";

/** Set in the self-test, in which `required_gpus.py` also multiplies matrices on the GPU. */
export const SELF_TEST_VARIABLE = "SLEAP_RTC_SELF_TEST";

/** Set in the self-test's predictions: the folder of the model, for `trial_network.py`. */
export const TRIAL_MODEL_VARIABLE = "SLEAP_RTC_TRIAL_MODEL";

/** The error of a job whose trainer has ignored its GPU. `required_gpus.py` begins its own alike. */
export const CPU_FALLBACK = "PyTorch cannot use the job's GPU: sleap-nn chose the CPU";

/** The lines of a training, of `predict`, of `kept_model.py` and of `merge.py`. */
const NAMES_DEVICE = new RegExp(
  [
    /Training on ([a-z]{1,16})(?::\d+)? accelerator/,
    /Loaded inference model \|.*? device=([a-z]{1,16})/,
    /^(?:Reusing the loaded model|Shards were predicted) on ([a-z]{1,16})/,
  ].map(({ source }) => source).join("|"),
);

/** Returns the type of device that a line of sleap-nn's output names, such as `cuda`, `mps` or `cpu`. */
export function deviceIn(line: string): string | undefined {
  return NAMES_DEVICE.exec(line)?.slice(1).find(Boolean);
}
