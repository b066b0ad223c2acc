/** Keeps the AWS SDK in tests from looking for real credentials. */

/** The variables for a process that talks to an emulator. */
export const DUMMY_CREDENTIALS = {
  AWS_ACCESS_KEY_ID: "nobody",
  AWS_SECRET_ACCESS_KEY: "nothing",
  AWS_EC2_METADATA_DISABLED: "true",
} as const;

/** Sets those variables for this process. */
export function useDummyCredentials(): void {
  for (const [name, value] of Object.entries(DUMMY_CREDENTIALS)) Deno.env.set(name, value);
}
