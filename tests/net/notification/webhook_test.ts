/** Tests webhook payloads for each host, and cancelling a delivery. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { postWebhook, webhookPayload } from "../../../lib/net/notification/webhook.ts";

const DONE = { status: "done", text: "Done", job_id: "j1", folder: null, exit_code: 0 } as const;
const GENERIC = { ...DONE, content: "Done" };
const TEAMS = {
  ...GENERIC,
  type: "message",
  attachments: [{
    contentType: "application/vnd.microsoft.card.adaptive",
    content: {
      type: "AdaptiveCard",
      version: "1.2",
      body: [{ type: "RichTextBlock", inlines: [{ type: "TextRun", text: "Done" }] }],
    },
  }],
};

Deno.test("each chat service gets the payload that it accepts", () => {
  const cases: [string, unknown][] = [
    ["https://hooks.slack.com/services/x", GENERIC],
    ["https://discord.com/api/webhooks/x", GENERIC],
    ["https://lab.test/chat.googleapis.com/x.logic.azure.com", GENERIC],
    ["https://chat.googleapis.com/v1/spaces/x/messages?key=k", { text: "Done" }],
    ["https://prod-1.westeurope.logic.azure.com:443/workflows/x", TEAMS],
    ["https://default1.2.environment.api.powerplatform.com/powerautomate/x", TEAMS],
  ];
  for (const [url, payload] of cases) deepEqual(webhookPayload(new URL(url), DONE), payload, url);
});

Deno.test("quoted text mentions nobody in Google Chat", () => {
  const payload = webhookPayload(new URL("https://chat.googleapis.com/v1"), {
    ...DONE,
    text: "<users/all>",
  });
  deepEqual(payload, { text: "<\u200busers/all>" });
});

Deno.test("an aborted delivery is not retried", async () => {
  const stop = new AbortController();
  let requests = 0;
  await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, () => {
    requests++;
    stop.abort(new Error("Stopping"));
    return new Response(null, { status: 503 });
  });
  const url = new URL(`http://127.0.0.1:${server.addr.port}`);
  await rejects(postWebhook(url, DONE, stop.signal), { message: "Stopping" });
  equal(requests, 1);
});
