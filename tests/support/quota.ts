/** Imitates a used-up quota within this process. */

/** The error of a write over the quota. */
export const QUOTA_ERROR = new Error("Disk quota exceeded (os error 122)");

/** Until it is disposed of, `Deno.writeTextFile` writes one character and then fails. */
export function failWrites(): Disposable {
  const { writeTextFile } = Deno;
  Deno.writeTextFile = async (path, text, options) => {
    await writeTextFile(path, String(text).slice(0, 1), options);
    throw QUOTA_ERROR;
  };
  return { [Symbol.dispose]: () => void (Deno.writeTextFile = writeTextFile) };
}

/** Until it is disposed of, writes seem to succeed and flushing them fails, as on NFS. */
export function failFlushes(): Disposable {
  const { prototype } = Deno.FsFile;
  const { syncData } = prototype;
  prototype.syncData = () => Promise.reject(QUOTA_ERROR);
  return { [Symbol.dispose]: () => void (prototype.syncData = syncData) };
}
