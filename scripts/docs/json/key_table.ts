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

/** A table under its heading. */
export interface KeySection extends KeyTable {
  readonly heading: string;
}

/** Sections refer to an earlier one only if that saves at least this many rows. */
const SHARED_ROWS_MIN = 3;

/** Puts each table under the heading that `heading` makes of its name. */
export function keySections(
  tables: Readonly<Record<string, KeyTable>>,
  heading: (name: string) => string = (name) => name,
): KeySection[] {
  return Object.entries(tables).map(([name, table]) => ({ ...table, heading: heading(name) }));
}

/**
 * Renders `sections` as Markdown. Rows that were spread from the same constant are described in
 * the first section of `page` that has them, and later sections link to that one.
 */
export function renderKeySections(
  sections: readonly KeySection[],
  page: readonly KeySection[] = sections,
): string {
  return sections.flatMap((section) => renderSection(section, page)).join("\n\n");
}

function renderSection(section: KeySection, page: readonly KeySection[]): string[] {
  const rows = Object.entries(section.keys);
  const bySource = Map.groupBy(
    rows,
    ([key, row]) => page.find(({ keys }) => keys[key] === row) ?? section,
  );
  const shared = [...bySource].filter(([source, same]) =>
    source !== section && same.length >= SHARED_ROWS_MIN
  );
  const own = rows.filter((row) => !shared.some(([, same]) => same.includes(row)));
  const references = shared.map(([{ heading }, same]) => {
    const names = new Intl.ListFormat("en-GB").format(same.map(([key]) => `\`${key}\``));
    return `It also has ${names}, as in ${headingLink(heading)}.`;
  });
  return [`### ${section.heading}`, section.about, renderTable(own), ...references];
}

function renderTable(rows: readonly (readonly [string, Keys[string]])[]): string {
  const lines = rows.map(([key, [type, meaning]]) => `| \`${key}\` | ${type} | ${meaning} |`);
  return ["| Key | Type | Meaning |", "| - | - | - |", ...lines].join("\n");
}

function headingLink(heading: string): string {
  return `[${heading}](#${heading.toLowerCase().replaceAll("`", "").replaceAll(" ", "-")})`;
}
