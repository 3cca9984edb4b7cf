// One package of any format, for `npm run package` and `npm run release`.
import { join } from "node:path";
import { type ContentsOptions, packageContents } from "./contents.ts";
import { buildDeb, type PackageOptions } from "./deb.ts";
import { buildRpm } from "./rpm.ts";
import { buildTarball } from "./tarball.ts";

export const packageFormats = ["deb", "rpm", "tar"] as const;

const packers = { deb: buildDeb, rpm: buildRpm } as const;

/** Works in a subdirectory of `options.work`. @returns the path of the package */
export async function buildPackage(
  format: (typeof packageFormats)[number],
  options: Omit<ContentsOptions, "format"> & Omit<PackageOptions, "entries">,
): Promise<string> {
  const common = { ...options, work: join(options.work, `${format}-${options.machine.node}`) };
  if (format === "tar") return buildTarball({ ...common, isCompressed: options.compression !== "none" });
  return packers[format]({ ...common, entries: await packageContents({ ...common, format }) });
}
