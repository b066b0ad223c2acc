/** Runs a command with the same Deno that runs this script. */

/** With this many packages, Deno overflows its default stack. */
const STACK = { RUST_MIN_STACK: String(32 * 1024 * 1024) };

/**
 * Runs `deno` with `args`, and returns its standard output.
 *
 * @throws {Error} If it fails. The message includes its error, without the progress before it.
 */
export async function denoOutput(
  args: readonly string[],
  cwd: string,
  env: Readonly<Record<string, string>> = {},
): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: [...args],
    cwd,
    env: { ...STACK, NO_COLOR: "1", RUST_LIB_BACKTRACE: "0", ...env },
    stdin: "null",
  }).output();
  const decoder = new TextDecoder();
  if (success) return decoder.decode(stdout);
  const reason = decoder.decode(stderr).replace(/^.*?^error: /ms, "").slice(-4_000);
  throw new Error(`\`deno ${args[0]}\` failed: ${reason}`);
}
