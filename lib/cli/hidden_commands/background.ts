/** The hidden `background` command: downloads results and sends notifications for detached jobs. */

import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { argument } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { becomeBackground } from "../../downloader/launch.ts";
import { PendingDownloads } from "../../downloader/pending_downloads.ts";
import { defineCommand } from "../command/command.ts";
import { relayNotifications } from "../downloader/notification_relay.ts";
import { EXIT } from "../terminal/exit_code.ts";
import { toggle } from "../terminal/toggle.ts";

export const backgroundCommand = defineCommand({
  examples: ["sleap-rtc background ~/.local/share/sleap-rtc"],
  exits: [],
  parser: object({
    home: argument(string({ metavar: "FOLDER" }), { description: message`The data folder` }),
    relay: toggle("--relay", message`Only send the notifications for the parent process`),
  }),
  async run({ home, relay }, io) {
    const downloads = new PendingDownloads(home);
    if (relay) {
      await relayNotifications(downloads, io);
      return EXIT.ok;
    }
    const lock = await becomeBackground(downloads);
    if (lock === undefined) return EXIT.ok;
    await (await import("../downloader/background_process.ts")).serveDownloads(downloads, lock, io);
    return EXIT.ok;
  },
});
