/** Runs the store contract suite on the in-memory store. */

import { MemoryStore } from "../../../signaling/store/memory.ts";
import { testStore } from "../../support/contract/store_contract.ts";

testStore("memory", () => Promise.resolve({ store: new MemoryStore(), dispose: async () => {} }));
