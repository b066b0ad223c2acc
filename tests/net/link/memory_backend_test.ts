/** Runs the link contract on in-memory links, so that they are a valid stand-in for real ones. */

import { linkContract } from "../../support/contract/link_contract.ts";
import { MemoryBackend } from "./memory_backend.ts";

linkContract(
  "memory",
  () => {
    const backend = new MemoryBackend();
    return Promise.resolve({ offerer: backend, answerer: backend });
  },
  {},
  // In-memory links pair up by ID without signals, and never buffer.
  new Set(["signals", "buffers"] as const),
);
