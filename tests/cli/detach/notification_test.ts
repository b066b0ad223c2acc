/** Tests notifications with failing targets and untrusted text. */

import { deepEqual, rejects } from "node:assert/strict";
import { checkTarget, deliver } from "../../../lib/cli/detach/notification.ts";

const DONE = {
  status: "done",
  text: "$(exit 1)'",
  job_id: null,
  folder: null,
  exit_code: 0,
} as const;

Deno.test("a webhook is tried again while it is down, and its path is in no error", async () => {
  const statuses = [503, 200, 404, 200];
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => new Response(null, { status: statuses.shift() ?? 500 }),
  );
  const host = `127.0.0.1:${server.addr.port}`;
  await deliver(`http://${host}/secret`, DONE);
  await rejects(deliver(`http://${host}/secret`, DONE), { message: `${host}: HTTP 404` });
  deepEqual(statuses, [200]);
});

Deno.test("a command gets the text as data, and its failure is reported", async () => {
  const length = Deno.build.os === "windows"
    ? "$env:SLEAP_RTC_MESSAGE.Length"
    : "${#SLEAP_RTC_MESSAGE}";
  await rejects(deliver(`exit ${length}`, DONE), /exited with code 10/);
});

Deno.test("a target that cannot work is refused at the start", async () => {
  for (const target of ["", "ann@lab.org", "https://", "desktop"]) {
    await rejects(checkTarget(target, () => undefined), /--notify/);
  }
});

Deno.test("text from a worker cannot trigger chat mentions", async () => {
  const texts: unknown[] = [];
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      const { text, content } = await request.json();
      texts.push(text, content);
      return new Response();
    },
  );
  await deliver(`http://127.0.0.1:${server.addr.port}`, {
    ...DONE,
    text: "ann@laptop: @everyone <!channel>",
  });
  deepEqual(texts, Array(2).fill("ann@laptop: @\u200beveryone <\u200b!channel>"));
});
