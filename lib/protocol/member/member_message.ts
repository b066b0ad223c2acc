/** The message by which any peer forwards removals, so that they spread even without the server. */

import { z } from "zod";
import { removalsSchema } from "./removal.ts";

export const memberMessageSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("members_removed"), removals: removalsSchema }),
]);
