/**
 * Formats a release's software bill of materials as CycloneDX JSON, with each npm package's digest
 * from `deno.lock`.
 */

import { Buffer } from "node:buffer";
import { TARGETS } from "../compile/target.ts";
import { type BundledPackage, type Component, distinct, idOf } from "../notices/component.ts";

/** The product that the bill describes. */
export interface Product {
  readonly version: string;
  readonly runtime: Component;
  /** The URL of the repository that publishes it. */
  readonly repository?: string | undefined;
  readonly madeAt: Date;
}

function entryOf(component: Component): object {
  const { name, version, license, copyright, purl, cpe, source } = component;
  return {
    type: "library",
    "bom-ref": idOf(component),
    name,
    version,
    copyright,
    purl,
    cpe,
    licenses: [{ expression: license }],
    externalReferences: [{ type: "source-distribution", url: source }],
  };
}

/** Converts a `deno.lock` digest to a CycloneDX hash. */
function hashOf(integrity: string): object {
  const [algorithm, digest = ""] = integrity.split("-");
  if (algorithm !== "sha512") throw new Error(`Expected a digest by sha512, got ${integrity}`);
  return { alg: "SHA-512", content: Buffer.from(digest, "base64").toString("hex") };
}

/** Returns the bill for `product`, which consists of the `bundled` packages and its runtime. */
export function billOf(product: Product, bundled: readonly BundledPackage[]): object {
  const { version, runtime, repository } = product;
  const packages = distinct(bundled);
  const embedded = distinct([runtime, ...packages].flatMap(({ parts = [] }) => parts));
  const dependenciesOf = ({ dependencies, parts = [] }: BundledPackage) => [
    ...packages.filter((other) =>
      dependencies.includes(other.name) || dependencies.includes(idOf(other))
    ),
    ...parts,
  ];
  return {
    $schema: "http://cyclonedx.org/schema/bom-1.6.schema.json",
    bomFormat: "CycloneDX",
    specVersion: "1.6",
    version: 1,
    metadata: {
      timestamp: product.madeAt.toISOString(),
      component: {
        type: "application",
        "bom-ref": "sleap-rtc",
        name: "sleap-rtc",
        version,
        externalReferences: repository === undefined ? [] : [{ type: "vcs", url: repository }],
        licenses: [{ expression: "BSD-3-Clause" }],
      },
    },
    components: [
      { ...entryOf(runtime), type: "platform" },
      ...packages.map((item) => ({
        ...entryOf(item),
        // Each binary has only its own addon.
        scope: TARGETS.some(({ addon }) => addon === item.name) ? "optional" : "required",
        hashes: [hashOf(item.integrity)],
      })),
      ...embedded.map(entryOf),
    ],
    dependencies: [
      { ref: "sleap-rtc", dependsOn: [runtime, ...packages].map(idOf) },
      { ref: idOf(runtime), dependsOn: runtime.parts?.map(idOf) },
      ...packages.map((item) => ({ ref: idOf(item), dependsOn: dependenciesOf(item).map(idOf) })),
    ],
  };
}
