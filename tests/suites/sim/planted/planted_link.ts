/** Lists faults in links and their paths that the link simulation must find. */

import type { PlantedFault } from "./planted_fault.ts";

export const PLANTED_IN_LINKS: readonly PlantedFault[] = [
  {
    name: "frames are not buffered during a move",
    replacements: [{
      file: "path_set.ts",
      sound: "    move.hold(frame);",
      faulty: "    move.to.send(frame);",
    }],
    report: /heard .* where .* was said/,
  },
  {
    name: "a buffered frame is lost",
    replacements: [{
      file: "path_move.ts",
      sound: "for (const frame of this.#held) this.to.send(frame);",
      faulty: "for (const frame of this.#held.slice(1)) this.to.send(frame);",
    }],
    report: /heard .* where .* was said|never arrived|closed: /,
  },
  {
    name: "a buffered frame is not copied",
    replacements: [{
      file: "path_move.ts",
      sound: "this.#held.push(new Uint8Array(frame));",
      faulty: "this.#held.push(frame);",
    }],
    report: /heard .* where .* was said/,
  },
  {
    name: "frames buffered during a move do not count toward backpressure",
    replacements: [{
      file: "path_set.ts",
      sound: " + (this.#move?.heldBytes ?? 0);",
      faulty: ";",
    }],
    report: /heard a message after \d+ ms/,
  },
  {
    name: "a second path is chosen before the first is known",
    replacements: [{
      file: "path_choice.ts",
      sound: " || (this.#chosen.size === 1 && !this.#isAnswered)",
      faulty: "",
    }],
    report: /one end goes by/,
  },
  {
    name: "closing any path closes the link",
    replacements: [{
      file: "path_set.ts",
      sound: "if (!isOldPath && (path === this.#current || path === this.#move?.to)) return",
      faulty: "if (!isOldPath) return",
    }],
    report: /though no path that it needs has gone/,
  },
  {
    name: "old paths are never closed",
    replacements: [{
      file: "path_set.ts",
      sound: "for (const path of this.#choice.finished) if (path !== this.#current) path.leave();",
      faulty: "",
    }],
    report: /though .* is open/,
  },
  {
    name: "a move that has ended is still waited for",
    replacements: [{
      file: "path_move.ts",
      sound: "    this.#cancelDeadline();",
      faulty: "",
    }],
    report: /though no path that it needs has gone|timers outlive/,
  },
  {
    name: "a new link returns to the path that stalled",
    replacements: [{
      file: "path_set.ts",
      sound: " && !this.#isDialAvoided",
      faulty: "",
    }],
    report: /attempt 2 stalled/,
  },
  {
    name: "a renewal returns to the path that stalled",
    replacements: [{
      file: "path_set.ts",
      sound: 'options.role === "offerer" && this.#avoidsWebRtc',
      faulty: "false",
    }],
    report: /attempt 2 \w+ on werift/,
  },
  {
    name: "WebRTC is avoided although no relay works",
    replacements: [{
      file: "path_set.ts",
      sound: "this.#options.stalls?.failedToOpen();",
      faulty: "{}",
    }],
    report: /attempt 3 never opened/,
  },
];
