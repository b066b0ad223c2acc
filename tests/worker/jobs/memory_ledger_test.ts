/** Tests the order in which CPU stages get their memory. */

import { deepEqual, equal } from "node:assert/strict";
import { MemoryLedger, SPARE_MEMORY_BYTES } from "../../../lib/worker/jobs/memory_ledger.ts";
import { jobOf } from "./job_service_lab.ts";

const A = jobOf("job-aaaaaaaaaaaa");
const B = jobOf("job-bbbbbbbbbbbb");
const C = jobOf("job-cccccccccccc");
const machine = (bytes: number, runs = 3) => ({ availableBytes: SPARE_MEMORY_BYTES + bytes, runs });
const request = (bytes: number, isAlone = false) => ({
  grant: `${bytes}${isAlone}`,
  bytes,
  isAlone,
});

Deno.test("memory ledger: stages run together only if all fit, and in the order of their requests", () => {
  const ledger = new MemoryLedger();
  ledger.ask(A, request(6));
  ledger.ask(B, request(5));
  ledger.ask(C, request(1));
  equal(ledger.claimedBytes, 12);
  deepEqual(ledger.admit(machine(10)), [A]);
  deepEqual(ledger.admit(machine(11)), [B]);
  ledger.release(A);
  deepEqual(ledger.admit(machine(6)), [C]);
  equal(ledger.claimedBytes, 6);
});

Deno.test("memory ledger: the only stage runs even if it does not fit", () => {
  const ledger = new MemoryLedger();
  ledger.ask(A, request(100));
  deepEqual(ledger.admit(machine(0)), [A]);
});

Deno.test("memory ledger: a repeated request changes nothing, and a new one gives up the last", () => {
  const ledger = new MemoryLedger();
  ledger.ask(A, request(6));
  ledger.ask(B, request(6));
  ledger.admit(machine(10));
  deepEqual([ledger.ask(A, request(6)), ledger.admit(machine(10))], [false, []]);
  deepEqual([ledger.ask(A, request(7)), ledger.admit(machine(10))], [true, [B]]);
});

Deno.test("memory ledger: a killed stage runs beside no other, and no job takes its GPU", () => {
  const ledger = new MemoryLedger();
  ledger.ask(A, request(1));
  ledger.ask(B, request(1, true));
  ledger.ask(C, request(1));
  deepEqual([ledger.admit(machine(99)), ledger.claimedBytes], [[A], Infinity]);
  ledger.release(A);
  deepEqual(ledger.admit(machine(99)), [B]);
  ledger.release(B);
  deepEqual(ledger.admit(machine(99)), [C]);
});

Deno.test("memory ledger: a killed stage that does not fit waits until no other run works", () => {
  const ledger = new MemoryLedger();
  ledger.ask(A, request(9, true));
  ledger.ask(B, request(9, true));
  deepEqual(ledger.admit(machine(5, 3)), []);
  deepEqual(ledger.admit(machine(5, 2)), [A]);
});
