/** The Windows account and console of this process. */

/** `NameSamCompatible`, the form `DOMAIN\user`. */
const DOMAIN_AND_USER = 2;
/** More characters than the longest domain and user name together. */
const NAME_LENGTH_MAX = 1024;

/**
 * Returns this account as `DOMAIN\user`. `USERDOMAIN` is no substitute: over SSH, it names the
 * workgroup of a computer without a domain. For Windows only.
 *
 * @throws {Error} If Windows does not name the account.
 */
export function windowsAccount(): string {
  const library = Deno.dlopen("secur32.dll", {
    GetUserNameExW: { parameters: ["i32", "buffer", "buffer"], result: "u8" },
  });
  const name = new Uint16Array(NAME_LENGTH_MAX);
  const length = Uint32Array.of(name.length);
  const isNamed = library.symbols.GetUserNameExW(DOMAIN_AND_USER, name, length) !== 0;
  library.close();
  if (!isNamed) throw new Error("Cannot read the name of this Windows account");
  return String.fromCharCode(...name.subarray(0, name.indexOf(0)));
}

/** Detaches from the console, whose window closes if nothing else uses it. Does nothing elsewhere. */
export function leaveConsole(): void {
  if (Deno.build.os !== "windows") return;
  const library = Deno.dlopen("kernel32.dll", { FreeConsole: { parameters: [], result: "i32" } });
  library.symbols.FreeConsole();
  library.close();
}
