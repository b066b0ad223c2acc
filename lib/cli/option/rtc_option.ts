/** Defines `--rtc`, which selects the WebRTC implementation. */

import { message } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import type { Layer, RtcChoice } from "../../settings/config.ts";
import { wordValue } from "./typed_value.ts";

/** `--rtc auto|native|werift`. */
export const rtcOption = optional(
  option("--rtc", wordValue(["auto", "native", "werift"], { metavar: "BACKEND" }), {
    description:
      message`WebRTC implementation; auto uses werift for the mesh, and native for files if it is available`,
  }),
);

/** Converts the flag to a setting. */
export function rtcLayer(rtc: RtcChoice | undefined): Layer {
  return rtc === undefined ? {} : { rtc: { value: rtc, from: "--rtc" } };
}
