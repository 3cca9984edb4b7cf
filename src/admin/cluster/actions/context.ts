import type { ClusterAccess } from "../cluster-access.ts";
import type { LocalOptions } from "../options.ts";
import type { Restarter } from "../restarter.ts";

/** What the actions work with. */
export interface Context {
  readonly access: ClusterAccess;
  readonly options: LocalOptions;
  readonly restarter: Restarter;
}
