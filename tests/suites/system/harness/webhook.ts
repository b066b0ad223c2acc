/** Receives the notifications of jobs. */

import {
  type JobNotification,
  notificationSchema,
} from "../../../../lib/net/notification/webhook.ts";

/** Serves a webhook on loopback, and collects its posts. */
export function webhook(): AsyncDisposable & { url: string; posts: JobNotification[] } {
  const posts: JobNotification[] = [];
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    posts.push(notificationSchema.parse(await request.json()));
    return new Response();
  });
  const url = `http://127.0.0.1:${server.addr.port}/secret-path`;
  return { url, posts, [Symbol.asyncDispose]: () => server.shutdown() };
}
