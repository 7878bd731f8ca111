/** Runs a function again and again, until each branch of each choice that it meets has been taken once. */

type Decisions = ReadonlyMap<string, number>;

export class Choices {
  readonly #made: Map<string, number>;
  readonly #discover: (key: string, branches: number, before: Decisions) => void;

  private constructor(given: Decisions, discover: (key: string, branches: number, before: Decisions) => void) {
    this.#made = new Map(given);
    this.#discover = discover;
  }

  /** The first branch, unless this run is the one that takes another. The same key gets the same answer. */
  choose(key: string, branches: number): number {
    const made = this.#made.get(key);
    if (made !== undefined) return made;
    this.#discover(key, branches, this.#made);
    this.#made.set(key, 0);
    return 0;
  }

  static explore<Result>(run: (choices: Choices) => Result): Result[] {
    const known = new Set<string>();
    const runs: Decisions[] = [new Map()];
    const discover = (key: string, branches: number, before: Decisions): void => {
      if (known.has(key)) return;
      known.add(key);
      // The earlier decisions lead to this choice again.
      for (let branch = 1; branch < branches; branch++) runs.push(new Map(before).set(key, branch));
    };
    const results: Result[] = [];
    for (const given of runs) results.push(run(new Choices(given, discover)));
    return results;
  }
}
