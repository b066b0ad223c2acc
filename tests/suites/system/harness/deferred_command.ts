/** Runs a cleanup command even if the test's process is interrupted or killed. */

/** Runs `command` on disposal or when this process ends, whichever is first. */
export function deferCommand(...command: string[]): AsyncDisposable {
  // Either event closes the shell's input. It is detached so that Ctrl-C does not reach it.
  const shell = new Deno.Command("sh", {
    args: ["-c", 'read -r _; exec "$@"', "sh", ...command],
    stdin: "piped",
    stdout: "null",
    detached: true,
  }).spawn();
  return {
    async [Symbol.asyncDispose]() {
      await shell.stdin.close();
      const { code } = await shell.status;
      if (code !== 0) throw new Error(`${command.join(" ")} exited with code ${code}`);
    },
  };
}
