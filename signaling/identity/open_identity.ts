/** Opens the configured identity provider, loading only the code that it needs. */

import type { CognitoOptions, CognitoPorts } from "./cognito.ts";
import type { Identity } from "./identity.ts";
import { LocalIdentity } from "./local.ts";

/** An identity provider and its settings. */
export type IdentityChoice =
  /** Keys in `folder`, which must exist. */
  | { readonly kind: "local"; readonly folder: string }
  /** Keys shared by all servers that use the Redis at `url`. */
  | { readonly kind: "shared"; readonly url: string }
  | { readonly kind: "cognito" } & CognitoOptions;

/** @throws {Error} If the provider cannot be opened. */
export async function openIdentity(choice: IdentityChoice, ports: CognitoPorts): Promise<Identity> {
  switch (choice.kind) {
    case "local":
      return await LocalIdentity.open(choice.folder, ports.clock, ports.randomBytes);
    case "shared": {
      const { SharedIdentity } = await import("./shared.ts");
      return new SharedIdentity(choice.url, ports.clock, ports.randomBytes);
    }
    case "cognito": {
      const { CognitoIdentity } = await import("./cognito.ts");
      const identity = new CognitoIdentity(choice, ports);
      identity.checkAppClient();
      return identity;
    }
  }
  return choice satisfies never;
}
