/** Validates the software bill of materials against the CycloneDX schema. */

import { deepEqual, equal, ok, throws } from "node:assert/strict";
import { join } from "node:path";
import { Spec, Validation } from "@cyclonedx/cyclonedx-library";
import { z } from "zod";
import { TARGETS } from "../../../scripts/compile/target.ts";
import { stage } from "../../../scripts/compile/stage.ts";
import type { BundledPackage } from "../../../scripts/notices/component.ts";
import { denoRuntime } from "../../../scripts/notices/embedded.ts";
import { billOf } from "../../../scripts/release/bill.ts";
import { withFolder } from "../../support/condition.ts";

const ROOT = join(import.meta.dirname ?? ".", "..", "..", "..");

const PRODUCT = { version: "1.2.3", runtime: denoRuntime(Deno.version), madeAt: new Date(0) };

const MATERIAL: BundledPackage = {
  name: "@one/two",
  version: "3.0.0",
  license: "MIT",
  integrity: `sha512-${btoa("x".repeat(64))}`,
  source: "https://example.org/two",
  dependencies: [],
};

/** Returns the schema violations of `bill`. */
async function faultsOf(bill: object): Promise<unknown> {
  const validator = new Validation.JsonStrictValidator(Spec.Version.v1dot6);
  return await validator.validate(JSON.stringify(bill));
}

Deno.test({
  name: "the bill of this program is valid, and names each addon and its contents",
  fn: () =>
    withFolder(async (folder) => {
      const packages = await stage(TARGETS, folder, ROOT);
      // A release passes the packages of each binary, which overlap.
      const bill = billOf(PRODUCT, [...packages, ...packages]);
      equal(await faultsOf(bill), null);
      const { components, dependencies } = z.object({
        components: z.array(
          z.object({ name: z.string(), scope: z.string().optional(), cpe: z.string().optional() }),
        ),
        dependencies: z.array(z.object({ ref: z.string(), dependsOn: z.array(z.string()) })),
      }).parse(bill);
      const names = components.map(({ name }) => name);
      for (const name of ["zod", "preact", "v8", "usrsctp", "hdf5", "ZenLib", "sha2"]) {
        ok(names.includes(name), name);
      }
      ok(!names.includes("fast-check"), "what only tests import is not in the binary");
      deepEqual(
        components.filter(({ scope }) => scope === "optional").map(({ name }) => name),
        TARGETS.map(({ addon }) => addon).sort(),
      );
      const hasOpenSsl = ({ dependsOn }: (typeof dependencies)[number]) =>
        dependsOn.some((part) => part.startsWith("openssl@3."));
      deepEqual(
        dependencies.filter(hasOpenSsl).map(({ ref }) => ref),
        TARGETS.map(({ addon }) => `${addon}@0.34.0`).sort(),
      );
      ok(components.some(({ cpe }) => cpe?.startsWith("cpe:2.3:a:openssl:openssl:3.")));
    }),
});

Deno.test("a digest with another algorithm is refused", () => {
  throws(
    () => billOf(PRODUCT, [{ ...MATERIAL, integrity: "sha1-abc" }]),
    /by sha512, got sha1-abc/,
  );
});
