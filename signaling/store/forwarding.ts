/** Builds a store that passes its requests on to another, for wrappers that change only some. */

import type { Store } from "./store.ts";

/** Sends a request to a store, and returns its answer. */
export type StoreCaller = <T>(request: () => Promise<T>) => Promise<T>;

/** @param call Receives every request but `close`. */
export function forwardingStore(inner: Store, call: StoreCaller = (request) => request()): Store {
  return {
    createRoom: (...args) => call(() => inner.createRoom(...args)),
    findRoom: (...args) => call(() => inner.findRoom(...args)),
    extendRoom: (...args) => call(() => inner.extendRoom(...args)),
    renewRoom: (...args) => call(() => inner.renewRoom(...args)),
    makePermanent: (...args) => call(() => inner.makePermanent(...args)),
    expiringRoomIds: (...args) => call(() => inner.expiringRoomIds(...args)),
    readHeartbeat: () => call(() => inner.readHeartbeat()),
    writeHeartbeat: (...args) => call(() => inner.writeHeartbeat(...args)),
    replaceMembers: (...args) => call(() => inner.replaceMembers(...args)),
    readContacts: (...args) => call(() => inner.readContacts(...args)),
    replaceContacts: (...args) => call(() => inner.replaceContacts(...args)),
    replaceTokenHash: (...args) => call(() => inner.replaceTokenHash(...args)),
    deleteRoom: (...args) => call(() => inner.deleteRoom(...args)),
    countRooms: (...args) => call(() => inner.countRooms(...args)),
    sweepExpired: (...args) => call(() => inner.sweepExpired(...args)),
    ping: () => call(() => inner.ping()),
    close: () => inner.close(),
  };
}
