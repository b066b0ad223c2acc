/** Kills a server during writes, and checks that every acknowledged write survives. */

import { z } from "zod";
import type { Finding } from "../harness/finding.ts";
import type { ServerLab } from "../harness/server_lab.ts";
import { pause } from "./siege.ts";

/** Concurrent clients that create rooms, each with its own address. */
const MAKERS = 8;
/** The longest delay before a kill. */
const LIFE_MS_MAX = 300;

const signInSchema = z.object({ id_token: z.string() });
const roomSchema = z.object({ room_id: z.string(), token: z.string() });
type Room = z.infer<typeof roomSchema>;

/**
 * Creates rooms continuously, kills the server `rounds` times, and checks that each created room
 * exists.
 */
export async function killWhileWriting(server: ServerLab, rounds: number): Promise<Finding> {
  const ask = async (path: string, maker: number, init: RequestInit = {}) => {
    const headers = { ...init.headers, "x-forwarded-for": `198.51.100.${maker}` };
    return await fetch(`${server.url}${path}`, { method: "POST", ...init, headers });
  };
  const made: Room[] = [];
  let lost = 0;
  let cut = 0;
  for (let round = 0; round < rounds; round++) {
    let isKilled = false;
    const answered = Promise.withResolvers<void>();
    const makers = Array.from({ length: MAKERS }, async (_, index) => {
      const maker = round * MAKERS + index;
      try {
        const { id_token } = signInSchema.parse(
          await (await ask("/anonymous-signin", maker)).json(),
        );
        const headers = { authorization: `Bearer ${id_token}` };
        while (!isKilled) {
          const answer = await ask("/create-room", maker, { headers });
          if (answer.ok) made.push(roomSchema.parse(await answer.json()));
          else await answer.body?.cancel();
          answered.resolve();
        }
      } catch (error) {
        // The kill interrupted this request, as intended.
        if (!isKilled) throw error;
        cut++;
      }
    });
    // On a busy machine, the first request alone can take longer than the server's whole life.
    await Promise.race([answered.promise, ...makers]);
    await pause(Math.ceil(LIFE_MS_MAX * (round + 1) / rounds));
    isKilled = true;
    await server.restart();
    await Promise.all(makers);
  }
  for (const [index, { room_id, token }] of made.entries()) {
    const body = JSON.stringify({ room_id, token });
    const answer = await ask("/discover-workers", index % 250, { body });
    await answer.body?.cancel();
    if (!answer.ok) lost++;
  }
  return { ok: lost === 0 && made.length > 0, rounds, made: made.length, cut, lost };
}
