// Findings about this machine's units.
import type { Finding } from "../../platform/base/index.ts";
import { findHiddenUnits } from "../hidden-units.ts";
import { showUnit } from "../service.ts";
import { finding } from "./catalog.ts";

export async function examineUnits(root?: string): Promise<Finding[]> {
  return [...(await findHiddenUnits(root))].map(([unit, path]) =>
    finding(unit.startsWith("etcd-backup") ? "backup-unit-hidden" : "service-unit-hidden", unit, { path }),
  );
}

/** A unit that does not run may be disabled on purpose. */
export async function examineEnablement(unit: string): Promise<Finding[]> {
  const lines = await showUnit(unit, ["ActiveState", "UnitFileState"]);
  const isRunning = lines.some((line) => /^ActiveState=(active|activating|reloading)$/.test(line));
  const isDisabled = lines.some((line) => /^UnitFileState=(disabled|enabled-runtime)$/.test(line));
  return isRunning && isDisabled ? [finding("service-not-enabled", `${unit}.service`, { unit })] : [];
}
