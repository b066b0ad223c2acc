/** Renders the references of JSON keys. */

import { COMMAND_OUTPUT } from "./json/command_keys.ts";
import { EVENT_PARTS, EVENTS } from "./json/event_keys.ts";
import { keySections, renderKeySections } from "./json/key_table.ts";
import { OPERATION_OUTPUT } from "./json/operation_keys.ts";
import { RESULTS } from "./json/result_keys.ts";
import { ROOM_OUTPUT } from "./json/room_keys.ts";
import { SERVER_MESSAGES } from "./json/server_keys.ts";

/** Renders the keys of `--json` output. */
export function outputReference(): string {
  const chapters = {
    "Events": keySections(EVENTS, (event) => `\`${event}\``),
    "Objects in events": keySections({ ...EVENT_PARTS, ...RESULTS }),
    "Jobs, models and studies": keySections(COMMAND_OUTPUT),
    "Other commands": keySections({ ...ROOM_OUTPUT, ...OPERATION_OUTPUT }),
  };
  const page = Object.values(chapters).flat();
  return Object.entries(chapters)
    .map(([title, sections]) => `## ${title}\n\n${renderKeySections(sections, page)}`)
    .join("\n\n");
}

/** Renders the fields of the server's larger messages. */
export function messageReference(): string {
  return renderKeySections(keySections(SERVER_MESSAGES));
}
