// The steps that test the packages under systemd, with scripts/test-appliance.
import { join } from "node:path";
import { type Place, startInBackground, succeeds } from "./steps.ts";

export type PackageScope = "smoke" | "all" | "ansible" | "extended" | "guide" | "release";

const script = "scripts/test-appliance";
/** Debian roots, Ansible and the packages of earlier releases. They do not depend on the sources. */
export const keptDirectory = join(import.meta.dirname, "../../dist/kept");

/** Builds the packages and a Debian root in the background. @returns the step that tests them under systemd */
export function preparePackages(cache: string, scope: PackageScope, place: Place = {}): () => Promise<boolean> {
  const flags = ["--cache", cache, "--keep", keptDirectory, ...(scope === "all" ? [] : [`--${scope}`])];
  const prepared = startInBackground(script, [...flags, "--prepare"], place);
  return async () => {
    if (!(await prepared())) return false;
    if (scope === "smoke" || scope === "guide") return succeeds(script, flags, place);
    const part = (number: number): string[] => [...flags, "--part", `${number}/2`];
    // Most sections mainly wait, so two containers fit on two cores. Ansible keeps both cores busy, so its parts take
    // turns. Together, they would each take almost as long as the time limit of a section.
    const second =
      scope === "ansible"
        ? () => succeeds(script, part(2), place)
        : startInBackground(script, part(2), { ...place, niceness: 0 });
    const first = await succeeds(script, part(1), place);
    return (await second()) && first;
  };
}
