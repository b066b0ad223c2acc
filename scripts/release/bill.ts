/**
 * The bill of materials of a release, as CycloneDX JSON: each npm package that the program reaches,
 * with the digest in `deno.lock`. Knows the format, not how packages are found.
 */

import { Buffer } from "node:buffer";

/** An npm package in the binary. */
export interface Material {
  /** Its name in `deno.lock`: `NAME@VERSION`, and the peers that it was resolved with. */
  readonly id: string;
  readonly name: string;
  readonly version: string;
  /** What its `package.json` says, as it stands there. */
  readonly license: string | undefined;
  /** As in `deno.lock`: `sha512-…`, in base64. */
  readonly integrity: string;
  /** Whether only some of the binaries have it. */
  readonly isOptional: boolean;
  /** The ids of the packages that it needs. */
  readonly dependencies: readonly string[];
}

/** What the bill is of. */
export interface Product {
  readonly version: string;
  readonly denoVersion: string;
  /** The URL of the repository that publishes it. */
  readonly repository?: string | undefined;
  readonly madeAt: Date;
  /** The ids of the packages that it imports itself. */
  readonly dependencies: readonly string[];
}

/** One licence or several by the names of SPDX, as in `(MIT AND Zlib)`. */
const SPDX_EXPRESSION = /^\(?[\w.+-]+( (AND|OR|WITH) [\w.+-]+)*\)?$/;

/** A licence as CycloneDX wants it: what is not in the words of SPDX is a mere name. */
function licensesOf(license: string | undefined): object {
  if (license === undefined) return {};
  if (SPDX_EXPRESSION.test(license)) return { licenses: [{ expression: license }] };
  return { licenses: [{ license: { name: license } }] };
}

/** Where a package is, as a package URL. */
function urlOf({ name, version }: Material): string {
  return `pkg:npm/${name.replace("@", "%40")}@${version}`;
}

/** A digest of `deno.lock` as CycloneDX wants it. */
function hashOf(integrity: string): object {
  const [algorithm, digest = ""] = integrity.split("-");
  if (algorithm !== "sha512") throw new Error(`Expected a digest by sha512, got ${integrity}`);
  return { alg: "SHA-512", content: Buffer.from(digest, "base64").toString("hex") };
}

/** The bill of `product`, which consists of `materials` and the runtime. */
export function billOf(product: Product, materials: readonly Material[]): object {
  const { version, denoVersion, repository } = product;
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
        ...licensesOf("BSD-3-Clause"),
      },
    },
    components: [
      {
        type: "platform",
        "bom-ref": "deno",
        name: "deno",
        version: denoVersion,
        purl: `pkg:github/denoland/deno@v${denoVersion}`,
        ...licensesOf("MIT"),
      },
      ...materials.map((material) => ({
        type: "library",
        "bom-ref": material.id,
        name: material.name,
        version: material.version,
        scope: material.isOptional ? "optional" : "required",
        hashes: [hashOf(material.integrity)],
        purl: urlOf(material),
        ...licensesOf(material.license),
      })),
    ],
    dependencies: [
      { ref: "sleap-rtc", dependsOn: ["deno", ...product.dependencies] },
      ...materials.map(({ id, dependencies }) => ({ ref: id, dependsOn: [...dependencies] })),
    ],
  };
}
