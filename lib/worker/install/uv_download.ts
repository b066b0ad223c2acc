/** Downloads uv from its makers' wheel on the machine's package index, which needs no Python. */

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { unescape } from "node:querystring";
import { hideSecrets } from "../../base/text.ts";
import { MINUTE_MS } from "../../base/time.ts";
import { UsageError } from "../../base/usage_error.ts";
import { onTimeout } from "../../os/deadline.ts";
import { removeTree } from "../../os/folder_content.ts";
import { PLATFORM } from "../../os/platform/platform.ts";
import { renamePath } from "../../os/platform/renaming.ts";
import { unpackZip } from "../../sleap/labels/archive/unpacking.ts";
import type { WheelSystem } from "../core/torch_build.ts";
import type { PackageIndex } from "./package_index.ts";

const UV_VERSION = "0.14.1";

/** The SHA-256 of each system's wheel. A mirror cannot substitute another program. */
export const UV_WHEELS: Readonly<Record<WheelSystem, string>> = {
  "linux-x86_64": "95742d9e737d89a0e196341fa93908a31714da6a1f1473dfac493e2ff2860c32",
  "linux-aarch64": "a0a50e23316773a952bc29f689855e59d068d6f6be43501ada6aa2ddc873be44",
  "windows-x86_64": "e3a5aa95b90f52e58ce0b9ae0bb35651c576b5ac3086ac761ef08170efb6c469",
  "darwin-aarch64": "af572daf13d1b8c83e5cb89e44ce5fd59e38df33a7a65945f9714e7b762f2912",
};
const WHEEL_TAGS: Readonly<Record<WheelSystem, string>> = {
  "linux-x86_64": "manylinux2014_x86_64.manylinux_2_17_x86_64",
  "linux-aarch64": "manylinux_2_28_aarch64",
  "windows-x86_64": "win_amd64",
  "darwin-aarch64": "macosx_11_0_arm64",
};

/** The wheel has about 25 MB. */
const DOWNLOAD_BYTES_MAX = 100e6;
/** Higher: a stalled download is reported later; lower: slow links fail. */
const DOWNLOAD_MS = 15 * MINUTE_MS;

export interface UvDownload {
  readonly system: WheelSystem;
  readonly sha256: string;
  readonly index: PackageIndex;
  readonly signal: AbortSignal;
}

/**
 * Saves the program as `target`, which appears only when it is complete.
 *
 * @throws {UsageError} If the index is unreachable, lacks the wheel, or has a different one.
 */
export async function downloadUv(target: string, options: UvDownload): Promise<void> {
  const wheel = await fetchWheel(options).catch((cause: unknown) => {
    throw new UsageError(
      `Cannot download uv ${UV_VERSION} from ${hideSecrets(options.index.url)}. Check the ` +
        "network and HTTPS_PROXY, name a mirror with UV_DEFAULT_INDEX, or install uv yourself.",
      { cause },
    );
  });
  const scratch = `${target}.download`;
  await removeTree(scratch);
  try {
    const archive = join(scratch, "uv.whl");
    const content = join(scratch, "content");
    await Deno.mkdir(content, { recursive: true, mode: 0o700 });
    await Deno.writeFile(archive, wheel);
    await unpackZip(archive, content);
    const name = `uv${PLATFORM.executableSuffix}`;
    const program = join(content, `uv-${UV_VERSION}.data`, "scripts", name);
    if (PLATFORM.hasModes) await Deno.chmod(program, 0o700);
    await renamePath(program, target);
  } finally {
    await removeTree(scratch);
  }
}

async function fetchWheel({ system, sha256, index, signal }: UvDownload): Promise<Uint8Array> {
  const { proxy, certificates } = index;
  using client = Deno.createHttpClient({
    ...(proxy && { proxy: { url: proxy.includes("://") ? proxy : `http://${proxy}` } }),
    ...(certificates && { caCerts: [await Deno.readTextFile(certificates)] }),
  });
  const page = new URL(`${index.url.replace(/\/+$/, "")}/uv/`);
  const login = page.username && `${unescape(page.username)}:${unescape(page.password)}`;
  [page.username, page.password] = ["", ""];
  const late = new AbortController();
  using _timer = onTimeout(DOWNLOAD_MS, () => late.abort(new Error("the download timed out")));
  const get = async (url: URL, accept: string) => {
    const authorization = login && url.origin === page.origin &&
      { authorization: `Basic ${Buffer.from(login).toString("base64")}` };
    const response = await fetch(url, {
      client,
      headers: { accept, ...authorization },
      signal: AbortSignal.any([signal, late.signal]),
    });
    return { url: response.url, body: await bodyOf(response) };
  };
  const listing = await get(page, "text/html");
  const name = `uv-${UV_VERSION}-py3-none-${WHEEL_TAGS[system]}.whl`;
  const link = [...listing.body.toString().matchAll(/href=["']([^"'#]+)/g)]
    .map(([, link = ""]) => link.replaceAll("&amp;", "&")).find((link) => link.includes(name));
  if (link === undefined) throw new Error(`the index does not list ${name}`);
  const { body } = await get(new URL(link, listing.url), "*/*");
  if (createHash("sha256").update(body).digest("hex") === sha256) return body;
  throw new Error(`${name} has the wrong checksum`);
}

async function bodyOf({ ok, status, body }: Response): Promise<Buffer> {
  if (!ok || body === null) {
    await body?.cancel();
    throw new Error(`the server answered with HTTP ${status}`);
  }
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > DOWNLOAD_BYTES_MAX) throw new Error("the server's answer is too large");
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
