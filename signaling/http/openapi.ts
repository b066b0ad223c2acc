/** Generates the OpenAPI 3.1 document for the HTTP routes and WebSocket messages. */

import { z } from "zod";
import { SOFTWARE_VERSION } from "../../lib/protocol/name/version.ts";
import { fromServerSchema, toServerSchema } from "../../lib/protocol/signal/signal_message.ts";
import { refusalReplySchema } from "./reply.ts";
import { REFUSED_EVERYWHERE, type Route } from "./route.ts";

/** A JSON value. */
export type Json = string | number | boolean | null | readonly Json[] | {
  readonly [key: string]: Json;
};

const jsonSchema = z.record(z.string(), z.json());
const STATUS_TEXT: Readonly<Record<number, string>> = {
  400: "Invalid request; the message names the field and the problem",
  401: "Missing credentials, or an ID token that this server did not issue",
  403: "Unknown room, expired room or wrong token",
  404: "No such peer in the room",
  409: "A room with another key has this ID",
  410: "The room was deleted by its owner",
  413: "Request too large",
  429: "Too many requests; wait for the time in `Retry-After`",
  500: "Internal server error; see the server's log",
  503: "The store is unavailable, or the server is stopping or full",
};
const SECURITY: Readonly<Record<Route["credentials"], Json>> = {
  none: [],
  identity: [{ idToken: [] }],
  room: [{ roomToken: [] }, { idToken: [] }],
};

/** @param publicUrl The server's external URL. Without it, the document uses relative URLs. */
export function openApiDocument(
  routes: readonly Route[],
  publicUrl: string | undefined,
): Readonly<Record<string, Json>> {
  const paths: Record<string, Record<string, Json>> = {};
  for (const route of routes) {
    paths[route.path] = { ...paths[route.path], [route.method]: operationOf(route) };
  }
  return {
    openapi: "3.1.0",
    info: {
      title: "sleap-rtc signaling server",
      version: SOFTWARE_VERSION,
      description:
        "Manage rooms over HTTP. Peers connect to the WebSocket at `/ws`, whose messages " +
        "follow the schemas `ToServer` and `FromServer`.",
    },
    ...(publicUrl === undefined ? {} : { servers: [{ url: publicUrl }] }),
    paths,
    components: {
      securitySchemes: {
        idToken: { type: "http", scheme: "bearer", description: "From `POST /anonymous-signin`" },
        roomToken: { type: "http", scheme: "bearer", description: "From `POST /create-room`" },
      },
      schemas: {
        Refusal: schemaOf(refusalReplySchema, "output"),
        ToServer: schemaOf(toServerSchema, "input"),
        FromServer: schemaOf(fromServerSchema, "output"),
      },
    },
  };
}

function operationOf(route: Route): Json {
  const { body, query, reply, summary, credentials, refusals, isDeprecated } = route;
  const refused = [...refusals, ...REFUSED_EVERYWHERE].map((status): [string, Json] => [
    String(status),
    {
      description: STATUS_TEXT[status] ?? "Refused",
      content: { "application/json": { schema: { $ref: "#/components/schemas/Refusal" } } },
    },
  ]);
  const content = typeof reply === "string"
    ? { [reply]: {} }
    : { "application/json": { schema: schemaOf(reply, "output") } };
  return {
    summary,
    security: SECURITY[credentials],
    ...(isDeprecated === undefined ? {} : { deprecated: true }),
    ...(query === undefined ? {} : { parameters: parametersOf(query) }),
    ...(body === undefined
      ? {}
      : { requestBody: { content: { "application/json": { schema: schemaOf(body, "input") } } } }),
    responses: { "200": { description: summary, content }, ...Object.fromEntries(refused) },
  };
}

function parametersOf(query: z.ZodType): Json {
  const { properties, required } = z.object({
    properties: jsonSchema,
    required: z.array(z.string()).default([]),
  }).parse(schemaOf(query, "input"));
  return Object.entries(properties).map(([name, schema]) => ({
    name,
    in: "query",
    required: required.includes(name),
    schema,
  }));
}

/** Converts a zod schema's input or output to JSON Schema. */
function schemaOf(schema: z.ZodType, io: "input" | "output"): Readonly<Record<string, Json>> {
  const { $schema: _, ...rest } = z.toJSONSchema(schema, {
    io,
    unrepresentable: "any",
    // IDs are strings with a custom check, which JSON Schema cannot express.
    override: ({ zodSchema, jsonSchema }) => {
      if (zodSchema._zod.def.type === "custom") jsonSchema.type = "string";
    },
  });
  return jsonSchema.parse(rest);
}
