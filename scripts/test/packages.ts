// The steps that test the packages under systemd, with scripts/test-appliance.
import { join } from "node:path";
import { startInBackground, succeeds } from "./steps.ts";

export type PackageScope = "smoke" | "all" | "ansible" | "extended" | "release";

const script = join(import.meta.dirname, "../test-appliance");

/** Builds the packages and a Debian root in the background. @returns the step that tests them under systemd */
export function preparePackages(cache: string, scope: PackageScope): () => Promise<boolean> {
  const flags = ["--cache", cache, ...(scope === "all" ? [] : [`--${scope}`])];
  const prepared = startInBackground(script, [...flags, "--prepare"]);
  return async () => {
    if (!(await prepared())) return false;
    if (scope === "smoke") return succeeds(script, flags);
    // Sections wait most of the time, so two containers fit on two cores.
    const second = startInBackground(script, [...flags, "--part", "2/2"], { niceness: 0 });
    const first = await succeeds(script, [...flags, "--part", "1/2"]);
    return (await second()) && first;
  };
}
