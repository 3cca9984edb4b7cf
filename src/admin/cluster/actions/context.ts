import type { ClusterAccess } from "../cluster-access.ts";
import type { LocalOptions } from "../options.ts";
import type { OtherMachines } from "../other-machines.ts";
import type { Restarter } from "../restarter.ts";
import type { Step } from "../steps.ts";

/** What the actions work with. */
export interface Context {
  readonly access: ClusterAccess;
  readonly options: LocalOptions;
  readonly restarter: Restarter;
  readonly machines: OtherMachines;
}

/** Its notes come before those of the plan. */
export type NotedStep = Step & { readonly notes?: readonly string[] };
