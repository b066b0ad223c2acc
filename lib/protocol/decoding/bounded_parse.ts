/**
 * Makes zod stop soon after the first fault, so that invalid input costs about as much as valid
 * input. By default it records an issue for every field of every item.
 *
 * zod's `abortEarly` stops lists and objects only at a wrong type. It continues after a failed check
 * or an unknown key, and never stops a record. This file adds those cases by wrapping `_zod.run`.
 * Both are internals of the pinned zod, so `bounded_parse_test.ts` counts the work.
 */

import { z } from "zod";

/**
 * Items of lists and records that are still checked after a faulty one, in the whole value. A union
 * names the fault in a list only if it was checked to its end, and a property's list has 64 items.
 */
export const ITEMS_AFTER_FAULT_MAX = 64;

/** After this many values, a union that is an item is compiled. Lower: commands start more slowly. */
const UNION_RUNS_MAX = 1_000;

type Run = z.core.$ZodType["_zod"]["run"];

/** The state of one parse, which travels in zod's context. */
class ParseProgress {
  itemsAfterFault = 0;
  /** The issues of the list or record whose item is checked next. Undefined inside an item. */
  containerIssues: z.core.$ZodRawIssue[] | undefined;
}

const prepared = new WeakSet<z.core.$ZodType>();
const wrapped = new WeakSet<z.core.$ZodType>();

/** Like `schema.safeParse`, and accepts the same values. Only the error's first issue is reliable. */
export function boundedParse<T>(value: unknown, schema: z.ZodType<T>): z.ZodSafeParseResult<T> {
  prepareBounds(schema);
  return schema.safeParse(value, contextOf(new ParseProgress()));
}

function contextOf(
  progress: ParseProgress,
): z.core.ParseContextInternal<z.core.$ZodIssue> & { readonly progress: ParseProgress } {
  return { async: false, abortEarly: true, progress };
}

/**
 * Like `z.compile`, for a schema that is passed to {@linkcode boundedParse}. Parts that zod cannot
 * compile, such as `z.lazy`, run without the context, and so without bounds.
 */
export function boundedCompile<T>(schema: z.ZodType<T>): z.ZodType<T> {
  // The compiled copy hands invalid input to the original.
  prepareBounds(schema);
  const compiled = z.compile(schema);
  prepared.add(compiled);
  return compiled;
}

/** Returns the schemas directly inside `schema`. */
export function innerSchemas(schema: z.core.$ZodType): readonly z.core.$ZodType[] {
  if (schema instanceof z.core.$ZodLazy) return [schema._zod.innerType];
  const { def } = schema._zod;
  const parts: unknown[] = Object.values(schema instanceof z.ZodObject ? schema.shape : def);
  return parts.flat().filter((part) => part instanceof z.core.$ZodType);
}

/**
 * Wraps the outermost lists, records and message types in `schema`. Each wrapper prepares its own
 * schema when it first runs, since a command uses only a few. Other ways to parse are unaffected.
 */
function prepareBounds(schema: z.core.$ZodType): void {
  if (prepared.has(schema)) return;
  prepared.add(schema);
  const inner = innerSchemas(schema);
  if (isContainer(schema)) [schema, ...inner].forEach(skipAfterFault);
  else if (schema instanceof z.ZodDiscriminatedUnion) inner.forEach(skipAfterFault);
  else inner.forEach(prepareBounds);
}

function isContainer({ _zod: { def } }: z.core.$ZodType): boolean {
  return def.type === "array" || def.type === "record";
}

/** Skips `schema` as an item of a container that has already failed, so no verdict changes. */
function skipAfterFault(schema: z.core.$ZodType): void {
  if (wrapped.has(schema)) return;
  wrapped.add(schema);
  const internals = schema._zod;
  const hasItems = isContainer(schema);
  // Without checks `run` is `parse`, which zod replaces with a faster function at its first call.
  const run: Run = internals.run === internals.parse
    ? (payload, context) => internals.parse(payload, context)
    : internals.run;
  const isPlainUnion = schema instanceof z.ZodUnion && !(schema instanceof z.ZodDiscriminatedUnion);
  let runs = 0;
  let compiled: Run | undefined;
  internals.run = (payload, context) => {
    const progress = "progress" in context ? context.progress : undefined;
    if (!(progress instanceof ParseProgress)) return run(payload, context);
    const issues = progress.containerIssues;
    if (issues?.length && ++progress.itemsAfterFault > ITEMS_AFTER_FAULT_MAX) {
      // A fatal issue keeps refinements from reading the unchecked items.
      if (issues.at(-1)?.continue !== false) {
        issues.push({ code: "custom", input: payload.value, continue: false });
      }
      return payload;
    }
    if (runs++ === 0) prepareBounds(schema);
    // A union records an issue for each option that it tries, even for the valid items before a fault.
    if (isPlainUnion && runs > UNION_RUNS_MAX) compiled ??= z.compile(schema.clone())._zod.run;
    progress.containerIssues = hasItems ? payload.issues : undefined;
    // A new context, because zod disables compiled code in one that has seen a fault.
    const result = compiled?.(payload, contextOf(progress)) ?? run(payload, context);
    progress.containerIssues = issues;
    return result;
  };
}
