/** A map from keys to sets, which stores no empty set. */

const EMPTY: ReadonlySet<never> = new Set();

export class SetMap<Key, Member> {
  readonly #sets = new Map<Key, Set<Member>>();

  get(key: Key): ReadonlySet<Member> {
    return this.#sets.get(key) ?? EMPTY;
  }

  /** Adds a member to the set under `key`, or removes it. */
  set(key: Key, member: Member, isIn: boolean): void {
    const members = this.#sets.get(key);
    if (isIn) this.#sets.set(key, (members ?? new Set<Member>()).add(member));
    else if (members?.delete(member) && members.size === 0) this.#sets.delete(key);
  }
}
