/** Keeps a process's lines of output and its live area from overwriting each other. */

/** The part of a live area that makes room for other output. */
export interface YieldingArea {
  /** Erases the area, calls `print`, and draws the area again below what that has printed. */
  stepAside(print: () => void): void;
}

/**
 * A live area finds its top by counting lines up from the cursor. If a line such as a logged warning
 * were printed without its knowledge, its next redraw would erase that line, and leave its own first
 * lines on the screen.
 */
export class SharedScreen {
  /** The open areas. The last one is at the cursor. */
  #areas: readonly YieldingArea[] = [];

  add(area: YieldingArea): void {
    this.#areas = [...this.#areas, area];
  }

  remove(area: YieldingArea): void {
    this.#areas = this.#areas.filter((other) => other !== area);
  }

  /** Returns a function that prints a line with `write`, above any live area. */
  above(write: (line: string) => void): (line: string) => void {
    return (line) => {
      const area = this.#areas.at(-1);
      if (area === undefined) write(line);
      else area.stepAside(() => write(line));
    };
  }
}
