/** A worker's TCP port as it appears in its properties, so that every member can remember it. */

import { z } from "zod";
import { declaredProperties, propertyOf } from "./property.ts";
import type { Metadata, Properties } from "./worker.ts";

/**
 * Maximum addresses per port. Higher: callers try more; lower: hosts with many interfaces may be
 * unreachable.
 */
export const ADDRESSES_MAX = 8;

/** A port's addresses and TLS certificate. */
export const portAddressSchema = z.object({
  addresses: z.array(z.union([z.ipv4(), z.ipv6()])).max(ADDRESSES_MAX),
  port: z.int().min(1).max(65_535),
  /** The port's self-signed certificate, as PEM. */
  certificate: z.string().max(4_096),
});
export type PortAddress = z.infer<typeof portAddressSchema>;

/** The properties that announce a port. The certificate is split into lines because strings are limited. */
export function portProperties({ addresses, port, certificate }: PortAddress): Properties {
  return declaredProperties({
    direct_addresses: addresses,
    direct_port: port,
    direct_certificate: certificate.split("\n"),
  });
}

/** The port that a worker announces; `undefined` if it has none. */
export function portOf(metadata: Pick<Metadata, "properties">): PortAddress | undefined {
  const certificate = propertyOf(metadata, "direct_certificate")?.join("\n");
  if (certificate === undefined) return undefined;
  const addresses = propertyOf(metadata, "direct_addresses");
  const port = propertyOf(metadata, "direct_port");
  return portAddressSchema.safeParse({ addresses, port, certificate }).data;
}
