/** YAML and JSON as values with the lines they stand in. The one door to `yaml`. */

import { isCollection, isMap, isNode, LineCounter, parseDocument, visit, type YAMLMap } from "yaml";

/** Aliases that may be expanded: a few lines can stand for billions. */
const ALIASES_MAX = 100;

/** Nesting: what stands above a value. Higher: to read a few lines takes minutes; lower: models fail. */
const LEVELS_MAX = 64;

const OPTIONS = {
  prettyErrors: false,
  // Warnings would go to the log, with what somebody else has written.
  logLevel: "error",
  // The library compares each key with all others; `faultIn` does not.
  uniqueKeys: false,
} as const;

/** A text that was read. */
export interface YamlText {
  readonly value: unknown;
  /** The line of what stands at `path`, or of the nearest that is there; from 1. */
  lineOf(path: readonly string[]): number;
}

/** Where a text is not YAML. */
export interface YamlFault {
  readonly line: number;
  readonly reason: string;
}

/** Reads `text`, which may also be JSON. */
export function readYaml(text: string): YamlText | YamlFault {
  const counter = new LineCounter();
  const document = parseDocument(text, { ...OPTIONS, lineCounter: counter });
  const lineAt = (offset: number) => Math.max(1, counter.linePos(offset).line);
  const [error] = document.errors;
  if (error !== undefined) return { line: lineAt(error.pos[0]), reason: error.message };
  const strange = faultIn(document);
  if (strange !== undefined) return { line: lineAt(strange.offset), reason: strange.reason };
  let value: unknown;
  try {
    value = document.toJS({ maxAliasCount: ALIASES_MAX });
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause);
    return { line: 1, reason };
  }
  return {
    value,
    lineOf(path) {
      for (let length = path.length; length > 0; length--) {
        const above = document.getIn(path.slice(0, length - 1), true);
        const pair = isMap(above)
          ? above.items.find(({ key }) => String(key) === path[length - 1])
          : undefined;
        const start = isNode(pair?.key) ? pair.key.range?.[0] : undefined;
        if (start !== undefined) return lineAt(start);
      }
      return 1;
    },
  };
}

/**
 * What `document` may not have. A list or a table as a key is written out as text, with all keys in it:
 * thirty within each other take minutes.
 */
function faultIn(
  document: ReturnType<typeof parseDocument>,
): { readonly offset: number; readonly reason: string } | undefined {
  let reason: string | undefined;
  let offset = 0;
  visit(document, {
    Collection(key, node, path) {
      offset = node.range?.[0] ?? 0;
      if (key === "key") reason = "Expected names as keys, got a list or a table";
      else if (path.filter(isCollection).length >= LEVELS_MAX) {
        reason = `Expected at most ${LEVELS_MAX} levels, got more`;
      } else if (isMap(node)) reason = repetitionIn(node);
      return reason === undefined ? undefined : visit.BREAK;
    },
  });
  return reason === undefined ? undefined : { offset, reason };
}

function repetitionIn({ items }: YAMLMap): string | undefined {
  const names = new Set<string>();
  for (const { key } of items) {
    const name = String(key);
    if (names.has(name)) return `Expected each key once, got ${JSON.stringify(name)} again`;
    names.add(name);
  }
  return undefined;
}

/** `text` with each of its values that is a text changed; `undefined` where none is, or it is no YAML. */
export function changeTexts(text: string, change: (value: string) => string): string | undefined {
  const document = parseDocument(text, OPTIONS);
  if (document.errors.length > 0) return undefined;
  let isChanged = false;
  visit(document, {
    Scalar(key, node) {
      if (key === "key" || typeof node.value !== "string") return;
      const changed = change(node.value);
      isChanged ||= changed !== node.value;
      node.value = changed;
    },
  });
  return isChanged ? document.toString({ lineWidth: 0 }) : undefined;
}

/** A change of one key. */
export interface YamlEdit {
  readonly path: readonly string[];
  /** The new value; a table is merged into the one that is there. Absent to remove the key. */
  readonly yaml?: string;
}

/**
 * `text` after `edits`, in their order.
 *
 * @throws {Error} Where a value is no YAML, or an edit does not fit what is there.
 */
export function editYaml(text: string, edits: readonly YamlEdit[]): string {
  const document = parseDocument(text, OPTIONS);
  const set = (path: readonly string[], node: unknown): void => {
    if (isMap(node) && isMap(document.getIn(path))) {
      return node.items.forEach(({ key, value }) => set([...path, String(key)], value));
    }
    const parent = path.slice(0, -1);
    if (parent.length > 0 && (document.getIn(parent) ?? null) === null) {
      set(parent, document.createNode({}));
    }
    document.setIn(path, node);
  };
  for (const { path, yaml } of edits) {
    const value = yaml === undefined ? undefined : parseDocument(yaml, OPTIONS);
    const [error] = value?.errors ?? [];
    if (error !== undefined) throw new Error(`${path.join(".")}: ${error.message}`);
    if (value === undefined) document.deleteIn(path);
    else set(path, value.contents);
  }
  return document.toString({ lineWidth: 0 });
}
