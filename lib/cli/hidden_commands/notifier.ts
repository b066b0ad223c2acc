/**
 * The hidden `notifier` command: reads a job's outcome from standard input and sends it to the
 * `--notify` targets.
 */

import { object } from "@optique/core/constructs";
import { z } from "zod";
import { notificationSchema } from "../../net/notification/webhook.ts";
import { defineCommand } from "../command/command.ts";
import { EXIT } from "../terminal/exit_code.ts";
import { deliver, ORPHANED, TARGETS_VARIABLE } from "../detach/notification.ts";

export const notifierCommand = defineCommand({
  examples: ["sleap-rtc notifier < notification.json"],
  exits: [],
  parser: object({}),
  async run(_, io) {
    const targets = z.array(z.string()).parse(JSON.parse(io.env(TARGETS_VARIABLE) ?? "[]"));
    const text = await io.stdin();
    const notification = text === ""
      ? ORPHANED
      : notificationSchema.nullable().parse(JSON.parse(text));
    if (notification === null) return EXIT.ok;
    const results = await Promise.allSettled(
      targets.map((target) => deliver(target, notification)),
    );
    for (const result of results) {
      if (result.status === "rejected") io.err(`A notification failed: ${result.reason.message}`);
    }
    return EXIT.ok;
  },
});
