/** Tests the conversion of the manual for its site. `.ci/run site` builds the real one. */

import { deepEqual, equal, match, throws } from "node:assert/strict";
import { dirname, join } from "node:path";
import { collectSite } from "../../scripts/site/site_contents.ts";
import { siteMarkdown } from "../../scripts/site/site_markdown.ts";
import { withFolder } from "../support/condition.ts";

const CONVERSIONS: Readonly<Record<string, readonly [github: string, site: string]>> = {
  "a repeated heading is numbered as on GitHub": ["## A\n\n## A", "## A {#a}\n\n## A {#a-1}"],
  "an anchor keeps every hyphen": ["## The `--a` _flag_", "## The `--a` _flag_ {#the---a-flag}"],
  "a nested list stays nested": ["- a\n  - [b](c)\n- d", "- a\n    - [b](new/c)\n- d"],
  "code stays in its step": [
    "2. a\n\n   ```\n   b\n   ```\n\n3. c",
    "2. a\n\n    ```\n    b\n    ```\n\n3. c",
  ],
  "only the commands of a transcript are copied": [
    '```console\n$ a \\\n b\noutput\n$ "c"\n```',
    '```{ .console data-copy="a &#92;&#10; b&#10;&#34;c&#34;" }\n$ a \\\n b\noutput\n$ "c"\n```',
  ],
  "code is no link": ["[a](b) `c[0](d)`", "[a](new/b) `c[0](d)`"],
  "an HTML image is a link": ['<img src="a.png">', '<img src="new/a.png">'],
  "a diagram loads the site's own Mermaid": [
    "```mermaid\na\n```",
    '```mermaid\na\n```\n\n<script src="m.js"></script>',
  ],
};

for (const [name, [github, site]] of Object.entries(CONVERSIONS)) {
  Deno.test(`site: ${name}`, () => {
    equal(siteMarkdown(github, { relink: (href) => `new/${href}`, mermaid: "m.js" }), `${site}\n`);
  });
}

async function writeRepository(root: string, guide: string): Promise<void> {
  const files = {
    "docs/README.md":
      "# Manual\n\n## Reference\n\n- [Guide](jobs.md): a\n- [News](../NEWS.md): b\n" +
      "\n## Code\n\n- [Index](dev/README.md): c\n",
    "docs/dev/README.md": "# Code\n\n## Design\n\n- [Mesh](mesh.md): d\n",
    "docs/dev/mesh.md": "",
    "docs/jobs.md": guide,
    "UNLISTED.md": "",
    "NEWS.md": "[a](docs/README.md#reference)",
    ".hidden/a.ts": "// ```\n",
  };
  for (const [path, text] of Object.entries(files)) {
    await Deno.mkdir(dirname(join(root, path)), { recursive: true });
    await Deno.writeTextFile(join(root, path), text);
  }
}

Deno.test("site: the indexes give the navigation, and linked sources become pages", () =>
  withFolder(async (root) => {
    await writeRepository(root, "[a](../.hidden/) [b](https://example.org)");
    const { files, navigation } = collectSite(root);
    deepEqual(navigation, [
      { Home: "index.md" },
      { Reference: [{ Guide: "jobs.md" }, { News: "repository/NEWS.md" }] },
      { Code: [{ Index: "dev/README.md" }, { Mesh: "dev/mesh.md" }] },
    ]);
    const text = (path: string) => String(files.get(path));
    equal(text("jobs.md"), "[a](repository/_hidden.md) [b](https://example.org)\n");
    equal(text("repository/NEWS.md"), "[a](../index.md#reference)\n");
    match(text("repository/_hidden.md"), /\(_hidden\/a\.ts\.md\)/);
    match(text("repository/_hidden/a.ts.md"), /````ts\n\/\/ ```\n````/);
  }));

Deno.test("site: a link to a missing file or an unlisted page fails the build", () =>
  withFolder(async (root) => {
    for (const href of ["none.ts", "../.."]) {
      await writeRepository(root, `[a](${href})`);
      throws(() => collectSite(root), /is not in the repository/);
    }
    await writeRepository(root, "[a](../UNLISTED.md)");
    throws(() => collectSite(root), /is not in the navigation/);
  }));
