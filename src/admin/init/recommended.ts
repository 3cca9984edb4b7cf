// What `etcdctl init` adds to the settings that were asked for.

import { join } from "node:path";
import { isOccupied } from "../../store/datadir/layout/index.ts";
import type { ConfValues } from "../settings/edit-conf.ts";
import type { MachineConfig } from "../settings/machine-config.ts";
import { isInstalled } from "./init.ts";
import { type Plan, recommendSettings } from "./plan.ts";

export interface Recommendation {
  readonly settings: ConfValues;
  /** Whether the plan sets up a new member, which then gets daily backups. */
  readonly startsBackups: boolean;
}

interface Situation {
  /** The value of `--recommended`, if it is given. */
  readonly isWanted: boolean | undefined;
  /** The settings that the plan replaces; undefined if it is only printed. */
  readonly old: MachineConfig | undefined;
}

/** `--recommended` wrote this up to release 1.4. */
const formerVariable = "ETCD_AUTO_DISARM_QUOTA_ALARM";

/** Without the flag, a machine that is already set up keeps what it has, since scripts repeat the command. */
export async function recommend(plan: Plan, { isWanted, old }: Situation): Promise<Recommendation> {
  if (isWanted === false) return { settings: new Map(), startsBackups: false };
  const chosen = new Map(Object.entries(plan.givenSettings ?? {}));
  const recommended = recommendSettings(plan, chosen);
  const existing: ConfValues = old?.isSetUp ? old.values : new Map();
  const keep = (...variables: string[]): ConfValues =>
    new Map([...existing].filter(([variable]) => variables.includes(variable) && !chosen.has(variable)));
  const hasData = existing.size > 0 && (await isOccupied(join(plan.dataDir, "member")).catch(() => true));
  if (plan.kind === "join") {
    const kept = keep(
      formerVariable,
      "ETCD_READABLE_JOURNAL",
      "ETCD_AUTO_COMPACTION_MODE",
      "ETCD_AUTO_COMPACTION_RETENTION",
    );
    return { settings: new Map([...kept, ...(isWanted ? recommended : [])]), startsBackups: !hasData };
  }
  const comparison = { existing, joined: undefined, otherHostsDirectory: "", isExact: false, isTokenGenerated: true };
  const isExisting = hasData || (existing.size > 0 && (await isInstalled(plan, comparison)));
  const settings = isExisting && !isWanted ? keep(...recommended.keys()) : recommended;
  return {
    settings: new Map([...keep(formerVariable), ...settings]),
    // An earlier run may have been interrupted after it had written the recommended settings.
    startsBackups: plan.kind !== "proxy" && !hasData && (!isExisting || settings.size > 0),
  };
}
