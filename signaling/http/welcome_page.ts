/**
 * Renders the page that tells a visitor what this server is and how to join. It names no room and
 * has no script or form, because the server's operator could use those to steal an invite.
 */

import { escaped, pageOf } from "./page.ts";

/**
 * @param path The request's path, from which relative links must lead to the server's root.
 * @param publicUrl The server's external URL. Without it, the page refers to the address bar.
 */
export function welcomePage(path: string, version: string, publicUrl: string | undefined): string {
  const root = "../".repeat(path.split("/").length - 2);
  const address = publicUrl === undefined ? "ADDRESS" : escaped(publicUrl);
  const where = publicUrl === undefined
    ? " Replace <code>ADDRESS</code> with this server's address, as shown in your browser."
    : "";
  return pageOf(
    "sleap-rtc signaling server",
    `<h1>A sleap-rtc signaling server</h1>
<p>This server is running. It connects a lab's computers so that people can train
<a href="https://sleap.ai">SLEAP</a> models on the lab's GPUs. You use it from a terminal.</p>
<h2>Join your lab</h2>
<ol>
<li>Ask the room's owner for the <code>sleap-rtc</code> program and an <em>invite</em>. An invite
starts with <code>sleap1.</code>; keep it secret, like a password.</li>
<li>Join, paste the invite at the prompt, and train:
<pre><code>sleap-rtc join
sleap-rtc train labels.pkg.slp</code></pre></li>
</ol>
<h2>See your lab</h2>
<p>If your lab shares its dashboard, ask for the link, which also works on a phone. Otherwise, open
the dashboard of jobs, models and GPUs on your own computer:</p>
<pre><code>sleap-rtc dashboard</code></pre>
<p><strong>Never enter an invite on a web page.</strong> This server never asks for it.</p>
<h2>Create a room</h2>
<p>This command prints an invite for your GPU machines and your colleagues.${where}</p>
<pre><code>sleap-rtc create-room --server ${address} --name my-lab --ttl never</code></pre>
<h2>For programs</h2>
<p>This is version ${
      escaped(version)
    }. See the <a href="${root}docs">HTTP interface and messages</a>, their
<a href="${root}openapi.json">OpenAPI</a> description, and the server's <a href="${root}health">health</a>.</p>`,
  );
}
