/** Lint rule that confines each replaceable package to the file that wraps it, called its door. */

import { type Fault, isProduct, rule } from "./rule.ts";
import { isRelative, onMention, packageOf } from "./specifier.ts";

/** Each package and its door. Some have two, such as one for reading and one for writing. */
export const DOORS: readonly (readonly [name: string, file: string])[] = [
  ["@automerge/automerge", "lib/mesh/replica/automerge.ts"],
  ["@aws-sdk/client-cognito-identity-provider", "signaling/identity/user_pool.ts"],
  ["@aws-sdk/client-dynamodb", "signaling/store/dynamo_table.ts"],
  ["@aws-sdk/lib-dynamodb", "signaling/store/dynamodb.ts"],
  ["@hono/node-server", "signaling/http/listener.ts"],
  ["@logtape/logtape", "lib/os/logging.ts"],
  ["@peculiar/x509", "lib/os/tls/self_signing.ts"],
  ["@redis/client", "signaling/store/redis_connection.ts"],
  ["@talmolab/sleap-io.js", "lib/sleap/labels/sample/package_samples.ts"],
  ["@talmolab/sleap-io.js", "lib/sleap/labels/sample/label_writer.ts"],
  ["@zip.js/zip.js", "lib/os/disk/zip_stream.ts"],
  ["@zip.js/zip.js", "lib/sleap/labels/archive/unpacking.ts"],
  ["@zip.js/zip.js", "lib/sleap/labels/model_code/zip_members.ts"],
  ["asciichart", "lib/cli/view/plot.ts"],
  ["chardet", "lib/os/disk/encoding_matches.cjs"],
  ["esbuild", "lib/web/page_files.ts"],
  ["jose", "signaling/identity/id_token.ts"],
  ["mediainfo.js", "lib/sleap/labels/videos/video_shape.ts"],
  ["node-datachannel", "lib/net/link/webrtc/native_library.ts"],
  ["prom-client", "signaling/metrics/metrics.ts"],
  ["reflect-metadata", "lib/os/tls/self_signing.ts"],
  ["smol-toml", "lib/settings/config_file.ts"],
  ["smol-toml", "lib/worker/install/package_index.ts"],
  ["socks", "lib/net/paths/socks_handshake.ts"],
  ["string-width", "lib/text/unicode_width.cjs"],
  ["uplot", "lib/web/page/line_chart.tsx"],
  ["uqr", "lib/cli/view/qr_code.ts"],
  ["werift", "lib/net/link/webrtc/werift_library.ts"],
  ["ws", "lib/net/paths/server_socket.ts"],
  ["ws", "signaling/http/upgrade.ts"],
  ["yaml", "lib/sleap/config/yaml_text.ts"],
];

/** Returns the reason why the file at `importer` may not import `specifier`, if there is one. */
export function doorFault(importer: string, specifier: string): Fault | undefined {
  if (!isProduct(importer) || isRelative(specifier)) return undefined;
  const name = packageOf(specifier);
  const files = DOORS.flatMap(([door, file]) => door === name ? [file] : []);
  if (files.includes(importer)) return undefined;
  if (files.length > 0) {
    const file = files.join(" and ");
    return {
      message: `Expected only ${file} to import ${name}, got ${importer}`,
      hint: `Import what ${file} exports, or move the door in scripts/lint/doors.ts`,
    };
  }
  if (!name.startsWith("@aws-sdk/")) return undefined;
  return {
    message: `Expected each AWS package to have one importing file, got ${name} without one`,
    hint: "Name its file in scripts/lint/doors.ts",
  };
}

/** Reports imports of a package outside its door, including type imports. */
export const doors: Deno.lint.Rule = rule((path, report) =>
  onMention(({ specifier, node }) => {
    const fault = specifier === undefined ? undefined : doorFault(path, specifier);
    if (fault !== undefined) report(fault, node);
  })
);
