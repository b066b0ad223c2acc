/** Makes Deno's file calls fail as on a share that has a hiccup. */

import { PLATFORM } from "../../lib/os/platform/platform.ts";

export const HICCUP = new Error(`The share failed (os error ${PLATFORM.errors.hiccup[0]})`);

/** Until it is disposed of, the calls with these names throw {@linkcode HICCUP} for paths that contain `part`. */
export function failCalls(
  part: string,
  ...names:
    readonly ("statSync" | "openSync" | "readDirSync" | "readTextFile" | "readTextFileSync")[]
): Disposable {
  const stack = new DisposableStack();
  for (const name of names) {
    const real = Deno[name];
    const failing = (...args: unknown[]) => {
      if (String(args[0]).includes(part)) throw HICCUP;
      return Reflect.apply(real, Deno, args);
    };
    Object.assign(Deno, { [name]: failing });
    stack.defer(() => void Object.assign(Deno, { [name]: real }));
  }
  return stack;
}
