/** Declares and renders tables of JSON keys. */

type Kind = "text" | "number" | "boolean" | "list" | "object";
type KeyType = `${"" | "optional "}${Kind}${"" | " or null"}`;

/** The type and meaning of each key of an object. */
export type Keys = Readonly<Record<string, readonly [type: KeyType, meaning: string]>>;

type KindOf<Value> = Value extends string ? "text"
  : Value extends number ? "number"
  : Value extends boolean ? "boolean"
  : Value extends readonly unknown[] ? "list"
  : "object";
type Prefix<Value> = undefined extends Value ? "optional " : "";
type Suffix<Value> = null extends Value ? " or null" : "";

/** The {@linkcode Keys} of `Shape`. The compiler rejects a missing key, an extra key or a wrong type. */
export type KeysOf<Shape> = {
  readonly [Key in keyof Shape]-?: readonly [
    type: `${Prefix<Shape[Key]>}${KindOf<NonNullable<Shape[Key]>>}${Suffix<Shape[Key]>}`,
    meaning: string,
  ];
};

/** One kind of JSON object. */
export interface KeyTable {
  /** Sentences that say where it appears. */
  readonly about: string;
  readonly keys: Keys;
}

/** Renders a Markdown section for each table, under the heading that `heading` makes of its name. */
export function keySections(
  tables: Readonly<Record<string, KeyTable>>,
  heading: (name: string) => string = (name) => name,
): string {
  return Object.entries(tables).map(([name, { about, keys }]) => {
    const rows = Object.entries(keys)
      .map(([key, [type, meaning]]) => `| \`${key}\` | ${type} | ${meaning} |`);
    const table = ["| Key | Type | Meaning |", "| - | - | - |", ...rows].join("\n");
    return `### ${heading(name)}\n\n${about}\n\n${table}`;
  }).join("\n\n");
}
