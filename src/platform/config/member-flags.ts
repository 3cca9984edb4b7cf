import type { Provenance } from "./settings.ts";
import { findRow, settingNames } from "./table/settings-table.ts";

/** The flags of the settings that were given, and that only members use. */
export function listMemberFlags(provenance: Provenance): string[] {
  return settingNames
    .filter((name) => findRow(name).usedBy === "members" && provenance[name].source.kind !== "default")
    .map((name) => `--${provenance[name].flag}`);
}
