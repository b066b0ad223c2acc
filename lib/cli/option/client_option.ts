/** Groups the options of every command that talks to a room's workers. */

import { merge } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import type { InferValue } from "@optique/core/parser";
import type { RtcChoice } from "../../settings/config.ts";
import { jsonOption, toggle } from "../terminal/toggle.ts";
import { logOptions } from "./log_option.ts";
import { roomOptions } from "./room_option.ts";
import { rtcOption } from "./rtc_option.ts";

/** `--rtc` and `--json`, for a command that prints one result. */
export const reportOptions = { rtc: rtcOption, json: jsonOption };

/** `--rtc` and `--json`, for a command that prints events. */
export const eventOptions = {
  rtc: rtcOption,
  json: toggle("--json", message`Print one JSON object per line`),
};

/** The options that select a room, and those for logging. */
export const clientOptions = merge(roomOptions, logOptions);

/** The flags with which a command connects to a room. */
export type ClientFlags = InferValue<typeof clientOptions> & {
  readonly rtc: RtcChoice | undefined;
};
