/** Renders the environment variables that have no key in the settings file. */

const VARIABLES: Readonly<Record<string, string>> = {
  SLEAP_RTC_CONFIG: "The settings file",
  SLEAP_RTC_HOME: "One folder in place of both [standard folders](#folders)",
  SLEAP_RTC_LOG: "The log format, `json` or `pretty`",
  SLEAP_RTC_NOTIFY: "The default for [`--notify`](jobs.md#background-jobs-and-notifications)",
  SLEAP_RTC_LOCAL: "If `1`, SLEAP's GUI and scripts run their jobs on this computer",
  SLEAP_RTC_OPTIONS: "[Options](sleap.md#options) for the jobs of the GUI and scripts",
  SLEAP_RTC_PLAIN_TRAINER:
    "If `1`, a worker runs a stand-in for sleap-nn as a plain command, without any fix. For tests",
  SLEAP_RTC_PLAIN_SERVER:
    "The `http://` address of a server to reach [without encryption](server_deployment.md#tls)",
  SLEAP_RTC_REDIS_PASSWORD: "The password for `signal --cluster`",
  SLEAP_RTC_DYNAMODB_TABLE: "The default for `signal --dynamodb-table`",
  COGNITO_USER_POOL_ID: "The server's [Cognito pool](server_deployment.md#cognito)",
  COGNITO_REGION: "That pool's region",
  COGNITO_APP_CLIENT_ID: "That pool's app client",
  BROWSER: "The dashboard's browser, or `none` to only print the address",
  NO_COLOR: "Turns off coloured output",
};

/** Renders one Markdown section with these variables. */
export function variableReference(): string {
  const items = Object.entries(VARIABLES).map(([name, meaning]) => `- \`${name}\`: ${meaning}`);
  return ["## Other environment variables", "", ...items].join("\n");
}
