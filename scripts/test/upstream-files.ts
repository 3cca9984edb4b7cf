// The test files that run again with newer versions of upstream etcd. By default, all tests use Debian's 3.4.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { buildUpstream } from "../upstream/build-upstream.ts";
import { findTestFiles } from "./tiers.ts";

/** Oldest first. */
export const newerVersions: readonly string[] = ["3.5.37", "3.6.18", "3.7.5"];

const everyVersionTag = /^\/\/ @mixed-versions$/m;
/** A test that only has a highest version gains nothing from the newest one. */
const dependsOnVersion = /\bupstreamMinor\(|\brequireUpstreamMinor\([^)]*\bmin\b/;

const parseMinor = (version: string): number => Number(version.split(".")[1]);

/** The files with the tag, and for the newest minor version also those whose checks depend on upstream's version. */
export function findUpstreamFiles(root: string, version: string): string[] {
  const isNewest = parseMinor(version) >= parseMinor(newerVersions.at(-1)!);
  return findTestFiles(root).filter((path) => {
    const text = readFileSync(join(root, path), "utf8");
    return everyVersionTag.test(text) || (isNewest && dependsOnVersion.test(text));
  });
}

/** Builds the version if needed. Random tests have the size of the gate, as they run once for each version. */
export function prepareUpstream(version: string): NodeJS.ProcessEnv {
  return { ETCD_UPSTREAM: join(buildUpstream(version), "etcd"), TEST_TIER: "gate" };
}
