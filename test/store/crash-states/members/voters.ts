// The voters, as reported to clients, and the size of their quorum.

interface VoterChange {
  readonly sentMs: number;
  answeredMs: number;
  readonly voters: readonly number[];
}

export class Voters {
  readonly #changes: VoterChange[];

  /** @param first indexes of the initial members */
  constructor(first: readonly number[]) {
    this.#changes = [{ sentMs: 0, answeredMs: 0, voters: first }];
  }

  get now(): readonly number[] {
    return this.#changes.at(-1)!.voters;
  }

  async change(voters: readonly number[], { nowMs, make }: { nowMs(): number; make(): Promise<void> }): Promise<void> {
    const change = { sentMs: nowMs(), answeredMs: Number.POSITIVE_INFINITY, voters };
    this.#changes.push(change);
    await make();
    change.answeredMs = nowMs();
  }

  /** The configurations that may apply at this time: one, or two during a change. */
  possibleAt(ms: number): (readonly number[])[] {
    const last = this.#changes.findLastIndex(({ answeredMs }) => answeredMs < ms);
    return this.#changes
      .slice(Math.max(last, 0))
      .filter(({ sentMs }) => sentMs < ms)
      .map(({ voters }) => voters);
  }
}

export function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/**
 * This many never elect a leader. Members that do not know yet that the last change is committed use the configuration
 * before it, which has at best one voter less.
 */
export function largestMinority(voters: number): number {
  return majorityOf(voters - 1) - 1;
}
