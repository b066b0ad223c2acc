/**
 * What people see who open the server's address in a browser: what it is, and how they join. It names
 * no room and has no script or form, because whoever runs the server could make those steal an invite.
 */

import { escaped, pageOf } from "./page.ts";

const PROJECT = "https://github.com/talmolab/sleap-rtc";

/**
 * The page.
 *
 * @param path Where it is shown, as the server knows it: its links must lead to the server's root.
 * @param publicUrl Where the server is reached; left out, that is what the browser shows.
 */
export function welcomePage(path: string, version: string, publicUrl: string | undefined): string {
  const root = "../".repeat(path.split("/").length - 2);
  const address = publicUrl === undefined ? "ADDRESS" : escaped(publicUrl);
  const where = publicUrl === undefined
    ? " <code>ADDRESS</code> is what your browser shows above, up to the first single slash."
    : "";
  return pageOf(
    "sleap-rtc signaling server",
    `<h1>A sleap-rtc signaling server</h1>
<p>Here the computers of a lab find each other, to train <a href="https://sleap.ai">SLEAP</a> models on
its GPU machines. It is running; what it does is used by a program, not in the browser.</p>
<h2>Join your lab</h2>
<ol>
<li>Install <code>sleap-rtc</code> on your computer: <a href="${PROJECT}#readme">how</a>.</li>
<li>Ask whoever runs your lab's room for its <em>invite</em>, a line that begins with
<code>sleap1.</code>, and keep it in a file of your own, like a password.</li>
<li>See who is there, and train:
<pre><code>sleap-rtc discover --invite-file lab.invite
sleap-rtc train labels.pkg.slp --config centroid.yaml --invite-file lab.invite</code></pre></li>
</ol>
<h2>See your lab</h2>
<p>GPUs, jobs and loss curves are on a live page that your own computer serves:</p>
<pre><code>sleap-rtc top --web --invite-file lab.invite</code></pre>
<p><strong>Never enter an invite on a web page.</strong> This server has no need for it and never
asks for it.</p>
<h2>Or make a room</h2>
<p>It comes with an invite for your GPU machines and your colleagues.${where}</p>
<pre><code>sleap-rtc create-room --server ${address} --name my-lab --ttl never</code></pre>
<h2>For programs</h2>
<p>This is version ${
      escaped(version)
    }. Its <a href="${root}docs">HTTP interface and messages</a>, the same as
<a href="${root}openapi.json">OpenAPI</a>, and its <a href="${root}health">health</a>.</p>`,
  );
}
