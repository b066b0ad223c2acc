/** Makes a program collect its garbage and print its memory on SIGUSR2. It needs V8's `--expose-gc`. */

Deno.addSignalListener("SIGUSR2", () => {
  Reflect.get(globalThis, "gc")();
  const line = JSON.stringify({ event: "memory", ...Deno.memoryUsage() });
  Deno.stdout.writeSync(new TextEncoder().encode(`${line}\n`));
});
