/** Pauses, stops and kills workers and the server while a client keeps discovering. */

import { fullSizeTest, report } from "../../../support/test_size.ts";
import { onStage } from "../harness/stage.ts";
import { MeshRoom } from "./mesh_room.ts";
import { form, freeze, kill, leave, loseOthers, pause, server } from "./process_fault.ts";

const SHORT_FAULTS = {
  "the admin is paused for 4 s": pause,
  "the server is killed while a worker leaves": server,
  "the admin leaves": leave,
  "the admin is killed": kill,
  "all but one are frozen": (room: MeshRoom) => loseOthers(room, "SIGSTOP"),
};
const FAULTS = {
  ...SHORT_FAULTS,
  "the admin is paused for a minute": freeze,
  "all but one are killed": (room: MeshRoom) => loseOthers(room, "SIGKILL"),
};

Deno.test("mesh: five workers survive one fault after another", (test) =>
  onStage("auto", async ({ lab }) => {
    const room = new MeshRoom(lab);
    await form(room, 5);
    for (const [name, inject] of Object.entries(SHORT_FAULTS)) {
      if (!await test.step(name, async () => report(await inject(room)))) return;
    }
  }));

for (const workers of [5, 10]) {
  for (const [name, inject] of Object.entries(FAULTS)) {
    fullSizeTest({ name: `mesh of ${workers}: ${name}` }, () =>
      onStage("auto", async ({ lab }) => {
        const room = new MeshRoom(lab);
        report({ ...await form(room, workers), ...await inject(room) });
      }));
  }
}
