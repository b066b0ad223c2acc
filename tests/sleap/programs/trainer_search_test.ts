/** Tests finding sleap-nn in the folder layouts of various installers. */

import { equal } from "node:assert/strict";
import { dirname, join } from "node:path";
import { findProgram } from "../../../lib/sleap/programs/trainer_search.ts";
import { withFolder } from "../../support/condition.ts";

const PROGRAM = { name: "sleap-nn", besides: ["sleap"], tools: ["sleap", "sleap-nn"], advice: "" };

/** A fake machine's files, symlinks and variables, all relative to one temporary folder. */
interface Machine {
  readonly programs: readonly string[];
  readonly links?: Readonly<Record<string, string>>;
  readonly texts?: Readonly<Record<string, readonly string[]>>;
  readonly variables: Readonly<Record<string, string>>;
}

const machines: [string, Machine, string | undefined][] = [
  [
    "an environment that is active",
    { programs: ["venv/bin/sleap-nn"], variables: { PATH: "venv/bin" } },
    "venv/bin/sleap-nn",
  ],
  [
    'uv tool install "sleap[nn]", which puts sleap alone on PATH',
    {
      programs: ["tools/sleap/bin/sleap", "tools/sleap/bin/sleap-nn"],
      links: { "bin/sleap": "tools/sleap/bin/sleap" },
      variables: { PATH: "bin" },
    },
    "tools/sleap/bin/sleap-nn",
  ],
  [
    "an old sleap before the one that has it",
    { programs: ["old/sleap", "new/sleap", "new/sleap-nn"], variables: { PATH: "old:new" } },
    "new/sleap-nn",
  ],
  [
    "the same in a service, whose PATH has nothing of the user's",
    { programs: ["home/.local/share/uv/tools/sleap/bin/sleap-nn"], variables: { HOME: "home" } },
    "home/.local/share/uv/tools/sleap/bin/sleap-nn",
  ],
  [
    "pip install --user, in a service",
    { programs: ["home/.local/bin/sleap-nn"], variables: { HOME: "home" } },
    "home/.local/bin/sleap-nn",
  ],
  [
    "uv's tools elsewhere",
    { programs: ["t/sleap-nn/bin/sleap-nn"], variables: { HOME: "home", UV_TOOL_DIR: "t" } },
    "t/sleap-nn/bin/sleap-nn",
  ],
  [
    "pipx",
    { programs: ["home/.local/pipx/venvs/sleap/bin/sleap-nn"], variables: { HOME: "home" } },
    "home/.local/pipx/venvs/sleap/bin/sleap-nn",
  ],
  ...Object.entries({
    "uv on Windows": "AppData/Roaming/uv/tools",
    "an old uv on Windows": "AppData/Roaming/uv/data/tools",
    "pipx on Linux": ".local/share/pipx/venvs",
    "pipx on Windows": "pipx/venvs",
    "pipx 1.3 on Windows": "AppData/Local/pipx/pipx/venvs",
    "pipx 1.3 on macOS": "Library/Application Support/pipx/venvs",
  }).map(([what, folder]): [string, Machine, string] => {
    const program = `home/${folder}/sleap-nn/bin/sleap-nn`;
    return [`the folder of ${what}`, { programs: [program], variables: { HOME: "home" } }, program];
  }),
  [
    "VIRTUAL_ENV without its PATH",
    { programs: ["venv/bin/sleap-nn"], variables: { VIRTUAL_ENV: "venv" } },
    "venv/bin/sleap-nn",
  ],
  [
    "CONDA_PREFIX without its PATH",
    { programs: ["conda/bin/sleap-nn"], variables: { CONDA_PREFIX: "conda" } },
    "conda/bin/sleap-nn",
  ],
  [
    "one of conda's environments, none of which is active",
    {
      programs: ["conda/envs/nn/bin/sleap-nn"],
      texts: { "home/.conda/environments.txt": ["conda", "conda/envs/gone", "conda/envs/nn"] },
      variables: { HOME: "home" },
    },
    "conda/envs/nn/bin/sleap-nn",
  ],
  ["sleap without sleap-nn", { programs: ["bin/sleap"], variables: { PATH: "bin" } }, undefined],
  ["nothing at all", { programs: [], variables: {} }, undefined],
];
for (const [what, { programs, links = {}, texts = {}, variables }, found] of machines) {
  Deno.test({
    name: `sleap-nn is found: ${what}`,
    ignore: Deno.build.os === "windows",
    fn: () =>
      withFolder(async (folder) => {
        const root = await Deno.realPath(folder);
        const place = async (path: string) => {
          await Deno.mkdir(dirname(join(root, path)), { recursive: true });
          return join(root, path);
        };
        for (const path of programs) {
          await Deno.writeTextFile(await place(path), "", { mode: 0o755 });
        }
        for (const [path, to] of Object.entries(links)) {
          await Deno.symlink(join(root, to), await place(path));
        }
        for (const [path, lines] of Object.entries(texts)) {
          const text = lines.map((line) => `${join(root, line)}\n`).join("");
          await Deno.writeTextFile(await place(path), text);
        }
        const env = (name: string) =>
          variables[name]?.split(":").map((path) => join(root, path)).join(":");
        equal(await findProgram(PROGRAM, env), found === undefined ? undefined : join(root, found));
      }),
  });
}
