/** Lists every decoder of untrusted text for fuzzing. */

import fc from "fast-check";
import { z } from "zod";
import { HelloError, readHello } from "../../../../../lib/net/link/hello.ts";
import { RemoteSignals } from "../../../../../lib/net/link/webrtc/remote_signals.ts";
import { jobSpecSchema } from "../../../../../lib/protocol/job/job_spec.ts";
import { manifestSchema } from "../../../../../lib/protocol/job/manifest.ts";
import { helloSchema } from "../../../../../lib/protocol/link/hello.ts";
import {
  linkMessageSchema,
  readBetweenWorkers,
  readFromClient,
  readFromWorker,
} from "../../../../../lib/protocol/link/link_message.ts";
import { roomMembersSchema } from "../../../../../lib/protocol/member/member_list.ts";
import { signPass } from "../../../../../lib/protocol/member/pass.ts";
import { removalSchema } from "../../../../../lib/protocol/member/removal.ts";
import {
  authorizationOf,
  readAuthorization,
  roomKeyOf,
} from "../../../../../lib/protocol/member/room_key.ts";
import { decodeJson } from "../../../../../lib/protocol/decoding/decode.ts";
import { decodeInvite, encodeInvite } from "../../../../../lib/protocol/signal/invite.ts";
import { legacyRelaySchema } from "../../../../../lib/protocol/signal/legacy_relay.ts";
import { linkSignalSchema } from "../../../../../lib/protocol/signal/link_signal.ts";
import {
  fromServerSchema,
  toServerSchema,
} from "../../../../../lib/protocol/signal/signal_message.ts";
import { parseLayer } from "../../../../../lib/settings/config.ts";
import { ConfigError } from "../../../../../lib/settings/setting.ts";
import { readTrainingConfig } from "../../../../../lib/sleap/config/training_config.ts";
import { withoutKey } from "../../../../../lib/sleap/config/wandb.ts";
import { progressIn } from "../../../../../lib/sleap/runner/progress_line.ts";
import { TrainingLogParser } from "../../../../../lib/sleap/runner/training_log.ts";
import { OutputLines } from "../../../../../lib/worker/core/output/output_lines.ts";
import {
  addPassSchema,
  createRoomSchema,
  deletePeerSchema,
  deleteRoomSchema,
  discoverSchema,
  extendRoomSchema,
  membersSchema,
  removeMembersSchema,
} from "../../../../../signaling/http/request_body.ts";
import { readFrame } from "../../../../../signaling/socket/frame.ts";
import { selfOf } from "../../../../net/link/hello_self.ts";
import { valuesOf } from "../../../../protocol/arbitrary.ts";
import { type Decoder, ofText } from "./decoder.ts";

/** Sampling options for the valid examples of each message type. */
const EXAMPLES = { numRuns: 2 };

/** Inputs that only a schema decodes. */
const SCHEMAS: readonly (readonly [name: string, schema: z.ZodType])[] = [
  ["a frame from the server", fromServerSchema],
  ["a message of the original", legacyRelaySchema],
  ["a removal", removalSchema],
  ["a list of members", roomMembersSchema],
  ["a manifest", manifestSchema],
  ["a job", jobSpecSchema],
  ["a question for a room", createRoomSchema],
  ["a question for more time", extendRoomSchema],
  ["a question to put out a peer", deletePeerSchema],
  ["a question to end a room", deleteRoomSchema],
  ["a question for members", membersSchema],
  ["a question to put out members", removeMembersSchema],
  ["a question for workers", discoverSchema],
];

const CONFIG = `
sleap_nn_version: 0.1.0
data_config: {validation_fraction: 0.1}
model_config:
  backbone_config: &unet {unet: {filters: 16, max_stride: 16}}
  head_configs:
    centroid:
      confmaps: {anchor_part: thorax, sigma: 2.5}
    bottomup: null
trainer_config: {max_epochs: 200, model_ckpt: {save_top_k: 1}, wandb: {api_key: abc}}
`;
const SETTINGS = `server = "http://lab:8080"\n[worker]\ngpu = 0\nmount = ["/data=lab"]\n`;
const TRAINING_LOG = "epoch,train/loss,val/loss,learning_rate\n0,0.5,0.25,1e-4\n1,nan,,1e-4\n";
const OUTPUT =
  `Epoch 1\r\n\u001b[2KPredicting... 45% 450/1000 ETA: 0:00:12\rsleap-rtc: progress {"phase":"predicting","done":1,"total":9}\n`;

/** Returns the decoders, each with valid example inputs. */
export async function textDecoders(): Promise<readonly Decoder[]> {
  const self = selfOf("ada", "a");
  const place = { role: "offerer", hash: new Uint8Array(32), certificates: undefined } as const;
  const roomKey = roomKeyOf("t".repeat(26));
  const request = { path: "/extend-room", body: "{}", atSeconds: 1_800_000_000 };
  const invite = {
    server: "https://lab:8080",
    room_id: self.roomId,
    token: "t".repeat(26),
    secret: "s".repeat(26),
  };
  const pass = signPass({
    room_id: self.roomId,
    name: "Ann",
    key: roomKey.publicKey,
    uses: 3,
    expires_at: null,
    made_at: request.atSeconds,
  }, roomKey);
  const messages = await drawn(linkMessageSchema);
  return [
    ...[readFromClient, readFromWorker, readBetweenWorkers].map((read) =>
      ofText(`a message on a link, by ${read.name}`, { examples: messages, read })
    ),
    ofText("a frame to the server", { examples: await drawn(toServerSchema), read: readFrame }),
    ...await Promise.all(
      SCHEMAS.map(async ([name, schema]) =>
        ofText(name, { examples: await drawn(schema), read: (text) => decodeJson(text, schema) })
      ),
    ),
    ofText("a question to invite", {
      examples: [JSON.stringify({ pass })],
      read: (text) => decodeJson(text, addPassSchema),
    }),
    ofText("a signal for a link", {
      examples: await drawn(linkSignalSchema),
      read: (text) => {
        const signal = decodeJson(text, linkSignalSchema);
        if (signal.ok) new RemoteSignals("answerer").take(signal.value);
      },
      mayThrow: [Error],
    }),
    ofText("a hello", {
      examples: await drawn(helloSchema),
      read: (text) => readHello(text, { self, place, peerId: undefined }),
      mayThrow: [HelloError],
    }),
    ofText("an invite", { examples: [encodeInvite(invite)], read: decodeInvite }),
    ofText("who asks over HTTP", {
      examples: [authorizationOf(request, roomKey)],
      read: readAuthorization,
    }),
    ofText("a configuration of a training", {
      examples: [CONFIG],
      read: (text) => [readTrainingConfig(text, { nodes: ["thorax"] }), withoutKey(text)],
      cost: 100,
    }),
    ofText("settings", {
      examples: [SETTINGS],
      read: (text) => parseLayer(text, "sleap-rtc.toml"),
      mayThrow: [ConfigError],
    }),
    ofText("a trainer's log", {
      examples: [TRAINING_LOG],
      read: (text) => {
        const parser = new TrainingLogParser();
        return [parser.push(text), parser.end()];
      },
    }),
    ofText("a trainer's output", {
      examples: [OUTPUT],
      read: (text) => {
        const lines = new OutputLines();
        return [...lines.push(text), ...lines.end()].map((line) => progressIn(line.text));
      },
    }),
  ];
}

/** Generates valid inputs for each variant of `schema`. */
async function drawn(schema: z.ZodType): Promise<string[]> {
  if (schema instanceof z.ZodUnion) {
    const options = schema.options.filter((option) => option instanceof z.ZodType);
    return (await Promise.all(options.map(drawn))).flat();
  }
  return (await fc.sample(valuesOf(schema), EXAMPLES)).map((value) => JSON.stringify(value));
}
