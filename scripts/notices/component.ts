/** Describes the third-party software in a build, for its notices and its bill of materials. */

export interface Component {
  readonly name: string;
  /** Missing if neither the binary nor its build files state it. */
  readonly version?: string | undefined;
  /** An SPDX expression. */
  readonly license: string;
  /** The URL of its source code. */
  readonly source: string;
  /** Its copyright holders, if no installed file names them. */
  readonly copyright?: string | undefined;
  /** The identifiers that vulnerability scanners look up. */
  readonly purl?: string;
  readonly cpe?: string;
  /** Its own licence and notice files, by name. */
  readonly files?: ReadonlyMap<string, string>;
  /** The software that its publisher has compiled or copied into it. */
  readonly parts?: readonly Component[];
}

/** An npm package of which a build contains at least one byte. */
export interface BundledPackage extends Component {
  readonly version: string;
  /** As in `deno.lock`: `sha512-…`, in base64. */
  readonly integrity: string;
  /** As in `deno.lock`: `NAME`, or `NAME@VERSION` if several versions are locked. */
  readonly dependencies: readonly string[];
}

export function idOf({ name, version }: Pick<Component, "name" | "version">): string {
  return version === undefined ? name : `${name}@${version}`;
}

/** Removes duplicates, and sorts independently of the locale. */
export function distinct<T extends Component>(components: readonly T[]): T[] {
  const byId = new Map(components.map((component) => [idOf(component), component]));
  return [...byId].sort(([a], [b]) => a < b ? -1 : 1).map(([, component]) => component);
}

/** Returns `components` and their parts, each once. */
export function withParts(components: readonly Component[]): Component[] {
  return distinct(components.flatMap((component) => [component, ...component.parts ?? []]));
}
