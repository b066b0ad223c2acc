/** Tests reading the machine's package index from the settings of uv and pip. */

import { deepEqual, rejects } from "node:assert/strict";
import { dirname, join } from "node:path";
import { readPackageIndex, systemCertificates } from "../../../lib/worker/install/package_index.ts";
import { withFolder } from "../../support/condition.ts";

type Texts = Readonly<Record<string, string>>;

const SITE = { "etc/pip.conf": "# The site's mirror\n[global]\nindex-url =\n  https://site\n" };
const USER_UV = "home/.config/uv/uv.toml";

async function read(root: string, files: Texts, variables: Texts) {
  for (const [path, text] of Object.entries(files)) {
    await Deno.mkdir(dirname(join(root, path)), { recursive: true });
    await Deno.writeTextFile(join(root, path), text);
  }
  const env = (name: string) => name === "HOME" ? join(root, "home") : variables[name];
  const index = await readPackageIndex(env, join(root, "etc"));
  return [index.url, index.variables];
}

const cases: [what: string, files: Texts, variables: Texts, url: string, forUv: Texts][] = [
  ["no settings", {}, {}, "https://pypi.org/simple", {}],
  ["the site's pip.conf", SITE, {}, "https://site", { UV_DEFAULT_INDEX: "https://site" }],
  [
    "the user's pip.conf before the site's",
    { ...SITE, "home/.pip/pip.conf": "[global]\nindex_url: https://user\n[list]\nindex-url=no" },
    {},
    "https://user",
    { UV_DEFAULT_INDEX: "https://user" },
  ],
  [
    "pip's variable before its files",
    SITE,
    { PIP_INDEX_URL: "https://variable" },
    "https://variable",
    { UV_DEFAULT_INDEX: "https://variable" },
  ],
  ["pip's files turned off", SITE, { PIP_CONFIG_FILE: "/dev/null" }, "https://pypi.org/simple", {}],
  [
    "uv.toml before pip",
    { ...SITE, [USER_UV]: '[[index]]\nurl="https://a"\n[[index]]\nurl="https://b"\ndefault=true' },
    {},
    "https://b",
    {},
  ],
  ["uv's variable, with a name", SITE, { UV_DEFAULT_INDEX: "lab=https://uv" }, "https://uv", {}],
  [
    "pip's proxy and certificates",
    { "etc/pip.conf": "[install]\nproxy = http://proxy:3128\ncert = /ca.pem" },
    {},
    "https://pypi.org/simple",
    { HTTPS_PROXY: "http://proxy:3128", HTTP_PROXY: "http://proxy:3128", SSL_CERT_FILE: "/ca.pem" },
  ],
  [
    "pip's other indexes and trust",
    { "etc/pip.conf": "[global]\nextra-index-url = http://a\n  http://b\ntrusted-host = a b" },
    { REQUESTS_CA_BUNDLE: "/ca.pem" },
    "https://pypi.org/simple",
    {
      SSL_CERT_FILE: "/ca.pem",
      UV_INSECURE_HOST: "a b",
      UV_EXTRA_INDEX_URL: "http://a http://b",
      UV_INDEX_STRATEGY: "unsafe-best-match",
    },
  ],
  [
    "the environment's proxy before pip's",
    { "etc/pip.conf": "[global]\nproxy = http://proxy:3128" },
    { https_proxy: "http://other" },
    "https://pypi.org/simple",
    {},
  ],
];
for (const [what, files, variables, ...wanted] of cases) {
  Deno.test(`package index: ${what}`, () =>
    withFolder(async (root) => deepEqual(await read(root, files, variables), wanted)));
}

Deno.test("uv trusts the system's certificates, unless there are none or others are named", () => {
  const given = (variables: Texts, hasStore = true) =>
    systemCertificates((name) => variables[name], hasStore);
  deepEqual(
    [given({}), given({}, false), given({ SSL_CERT_FILE: "a" }), given({ UV_SYSTEM_CERTS: "0" })],
    [{ UV_SYSTEM_CERTS: "1" }, {}, {}, {}],
  );
});

Deno.test("package index: an invalid uv.toml is named, but not quoted", () =>
  withFolder((root) =>
    rejects(read(root, { [USER_UV]: "index-url = hunter2" }, {}), /uv.toml is not a valid [^2]*$/)
  ));
