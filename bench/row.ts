import type { Measured } from "./measured.ts";
import type { ServerKind } from "./servers.ts";

/** One measurement of both kinds of servers. */
export interface Row {
  readonly name: string;
  readonly unit: string;
  readonly better: "more" | "less";
  /**
   * Target for the ratio of the appliance's value to upstream etcd's or, with `targetOf`, for the appliance's value
   * itself.
   */
  readonly target: number;
  readonly targetOf?: "ratio" | "appliance";
  readonly rounds?: number;
  /** Not measured with these options: see `--large` and `--brief`. */
  readonly isLeftOut?: boolean;
  /** Upstream is not measured. */
  readonly isAlone?: boolean;
  /** Why it cannot be measured on this machine; undefined if it can. */
  unavailable?(): string | undefined;
  /** Starts the servers, measures them, and cleans up. */
  run(kind: ServerKind, round: number): Promise<Measured>;
}

/** For work that several rows take their figures from: it runs once for each kind and round. */
export function sharedRun<Figures>(
  work: (kind: ServerKind) => Promise<Figures>,
): (pick: (figures: Figures) => Measured) => Row["run"] {
  const runs = new Map<string, Promise<Figures>>();
  return (pick) => async (kind, round) => {
    const key = `${kind} ${round}`;
    const figures = runs.get(key) ?? work(kind);
    runs.set(key, figures);
    return pick(await figures);
  };
}
