/** A lint rule against idioms that save lines at the reader's cost. */

import { rule } from "./rule.ts";

/** Forbids `const [a, b] = [x, y]`, and `...{ a, b }` in an object. */
export const plainStatements: Deno.lint.Rule = rule((_path, report) => ({
  VariableDeclarator(node) {
    const { id, init } = node;
    if (id.type !== "ArrayPattern" || init?.type !== "ArrayExpression") return;
    // With a spread, the declaration takes the first items of a real list.
    if (init.elements.some((element) => element?.type === "SpreadElement")) return;
    report({
      message: "This declaration pairs names with values by their position",
      hint: "Declare each value in its own statement",
    }, node);
  },
  SpreadElement(node) {
    if (node.argument.type !== "ObjectExpression") return;
    report({
      message: "This spread of a literal only changes the layout",
      hint: "List its properties in the enclosing object",
    }, node);
  },
}));
