// Findings about the operator's units that hide packaged ones.
import type { Finding } from "../../platform/base/index.ts";
import { findHiddenUnits } from "../hidden-units.ts";
import { finding } from "./catalog.ts";

export async function examineUnits(root?: string): Promise<Finding[]> {
  return [...(await findHiddenUnits(root))].map(([unit, path]) =>
    finding(unit.startsWith("etcd-backup") ? "backup-unit-hidden" : "service-unit-hidden", unit, { path }),
  );
}
