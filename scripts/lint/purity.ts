/**
 * Lint rule that keeps clocks, randomness, async code and I/O out of the pure folders
 * (docs/dev/architecture.md). It matches names without scopes, so a variable there may not share a
 * forbidden global's name.
 */

import { rule } from "./rule.ts";
import { isRelative, onMention, targetOf } from "./specifier.ts";

/** Pure folders and files besides the folders named `core`. */
const PURE_PATHS = [
  "lib/base/",
  "lib/text/",
  "lib/mesh/",
  "lib/planning/sweep_cells.ts",
  "lib/remote/run/message_groups.ts",
  "lib/remote/run/refusal.ts",
  "lib/results/result_layout.ts",
  "lib/sleap/config/",
  "lib/sleap/runner/",
  "signaling/ownership/",
];

/** Folders that pure code may also import, for their schemas, types and texts. */
const DECLARATIONS = ["lib/protocol/", "lib/sleap/python/", "signaling/"];

/** Returns whether this rule applies to a file. */
export function isPure(path: string): boolean {
  return /^lib\/(\w+\/)+core\//.test(path) ||
    PURE_PATHS.some((prefix) => path.startsWith(prefix));
}

/** Each forbidden global, and what to use instead. */
const INSTEAD: ReadonlyMap<string, string> = new Map([
  ...["Date", "performance", "Temporal"].map((name) =>
    [name, "take `now` as an argument"] as const
  ),
  ...["crypto", "WebAssembly"].map((name) => [name, "take the result as an argument"] as const),
  ...[
    "setTimeout",
    "setInterval",
    "setImmediate",
    "clearTimeout",
    "clearInterval",
    "queueMicrotask",
  ].map((name) => [name, "return an effect that sets a timer"] as const),
  ...["Promise", "AbortSignal", "AbortController"].map((name) =>
    [name, "return an effect; the runtime waits"] as const
  ),
  ...["WebSocket", "fetch", "Deno", "process", "globalThis"].map((name) =>
    [name, "return an effect; the runtime touches the world"] as const
  ),
  ["console", "return a notice as an effect, or take a `Log`"],
]);

/** TypeScript nodes that contain an expression, and so may refer to a value. */
const TYPED_EXPRESSIONS: ReadonlySet<string> = new Set([
  "TSAsExpression",
  "TSSatisfiesExpression",
  "TSNonNullExpression",
  "TSTypeAssertion",
  "TSInstantiationExpression",
  "TSEnumMember",
  "TSExportAssignment",
]);

/** Whether an identifier refers to a value, as opposed to a type or a property name. */
function isValue(node: Deno.lint.Identifier): boolean {
  const parent = node.parent;
  switch (parent.type) {
    case "MemberExpression":
      return parent.computed || parent.object === node;
    case "Property":
      return parent.computed || parent.value === node || parent.shorthand;
    case "MethodDefinition":
    case "PropertyDefinition":
      return parent.computed || parent.value === node;
    case "ImportSpecifier":
    case "ExportSpecifier":
      return false;
    default:
      return !parent.type.startsWith("TS") || TYPED_EXPRESSIONS.has(parent.type);
  }
}

/** Whether `Math` is used for a named member other than `random`. */
function isSeededMath(node: Deno.lint.Identifier): boolean {
  const parent = node.parent;
  return parent.type === "MemberExpression" && parent.object === node && !parent.computed &&
    parent.property.type === "Identifier" && parent.property.name !== "random";
}

/** Enforces purity. Types such as `Promise<void>` are allowed. */
export const purity: Deno.lint.Rule = rule((path, report) => {
  if (!isPure(path)) return {};
  const impure = (what: string, instead: string, node: Deno.lint.Node): void =>
    report({
      message: `Expected ${path} to be pure, got ${what}`,
      hint: `Do without: ${instead}`,
    }, node);
  const noAsync = (node: Deno.lint.Node & { readonly async: boolean }): void => {
    if (node.async) impure("an async function", "return an effect; the runtime waits", node);
  };
  return {
    ...onMention(({ specifier, node }) => {
      if (specifier?.startsWith("node:")) impure(specifier, "take its result as an argument", node);
      if (specifier !== undefined && isRelative(specifier)) {
        const target = targetOf(path, specifier);
        const isAllowed = isPure(target) || DECLARATIONS.some((one) => target.startsWith(one));
        if (!isAllowed) impure(`an import of ${target}`, "take its result as an argument", node);
      }
      if (node.type === "ImportExpression") impure("import()", "import it statically", node);
    }),
    Identifier(node) {
      if (!isValue(node)) return;
      const instead = INSTEAD.get(node.name);
      if (instead !== undefined) impure(node.name, instead, node);
      if (node.name === "Math" && !isSeededMath(node)) {
        impure("Math.random, or Math as a whole", "take a `Random` from lib/base/random.ts", node);
      }
    },
    FunctionDeclaration: noAsync,
    FunctionExpression: noAsync,
    ArrowFunctionExpression: noAsync,
    AwaitExpression: (node) => impure("await", "return an effect; the runtime waits", node),
    ForOfStatement(node) {
      if (node.await) impure("for await", "return an effect; the runtime waits", node);
    },
  };
});
