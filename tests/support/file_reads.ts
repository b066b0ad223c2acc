/** Records the files that code under test reads. */

/** Replaces a method with one that also reports its arguments, until it is disposed of. */
export function spyOn<Target extends object>(
  target: Target,
  name: keyof Target,
  hear: (args: unknown[]) => void,
): Disposable {
  const original = target[name];
  if (typeof original !== "function") throw new Error(`${String(name)} is no function`);
  Reflect.set(target, name, function (this: unknown, ...args: unknown[]) {
    hear(args);
    return Reflect.apply(original, this, args);
  });
  return { [Symbol.dispose]: () => void Reflect.set(target, name, original) };
}

/** Returns the matching paths that `work` opens through Deno, once for each time. */
export async function filesRead(pattern: RegExp, work: () => unknown): Promise<string[]> {
  const paths: string[] = [];
  using spies = new DisposableStack();
  for (const name of ["open", "readFile", "readTextFile"] as const) {
    for (const form of [name, `${name}Sync`] as const) {
      spies.use(spyOn(Deno, form, ([path]) => paths.push(String(path))));
    }
  }
  await work();
  return paths.filter((path) => pattern.test(path));
}

/** Moves the date ahead, so that files which were just written are old enough to be cached. */
export function agedFiles(): Disposable {
  const { now } = Date;
  Date.now = () => now() + 10_000;
  return { [Symbol.dispose]: () => void (Date.now = now) };
}
