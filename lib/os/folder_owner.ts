/** Lets root work in another account's folder. */

import process from "node:process";
import { ancestorsOf } from "./platform/paths.ts";

const OTHERS_MAY_ENTER = 0o001;

/**
 * Makes root act as the owner of `path` until the result is disposed of. That account could not read
 * the files that root creates, and NFS usually keeps root out of its home. Does nothing for other
 * users. Modules that only root can read cannot be imported meanwhile.
 */
export async function asOwnerOf(path: string): Promise<Disposable> {
  const restore = new DisposableStack();
  if (Deno.uid() !== 0) return restore;
  // What is missing or closed to root is taken to belong to the owner of the folder above it.
  const visible = (await Promise.allSettled(ancestorsOf(path).map((one) => Deno.stat(one))))
    .flatMap((info) => info.status === "fulfilled" ? [info.value] : []);
  const [nearest] = visible;
  if (!nearest?.uid) return restore;
  // Deno cannot set supplementary groups, and the way there may lead through a lab's folder.
  const closed = visible.find(({ uid, mode }) =>
    uid !== nearest.uid && !((mode ?? 0) & OTHERS_MAY_ENTER)
  );
  const ownGid = process.getegid?.() ?? 0;
  process.setegid?.((closed ?? nearest).gid ?? ownGid);
  restore.defer(() => process.setegid?.(ownGid));
  process.seteuid?.(nearest.uid);
  restore.defer(() => process.seteuid?.(0));
  return restore;
}
