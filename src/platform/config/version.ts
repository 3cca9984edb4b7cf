// The only file of this module that reads the running process.
import { arch, platform, version } from "node:process";
import { applianceCommit, applianceVersion, etcdVersion } from "../base/index.ts";

export { etcdVersion };

/** Architectures by etcd's names. */
const archNames: Readonly<Record<string, string>> = { x64: "amd64", ia32: "386" };

/** The output of `etcd --version`: the lines of upstream etcd, with Node instead of Go, and the appliance's release. */
export function versionText(): string {
  return [
    `etcd Version: ${etcdVersion}`,
    `Git SHA: ${applianceCommit}`,
    `Node Version: ${version}`,
    `Node OS/Arch: ${platform}/${archNames[arch] ?? arch}`,
    `Appliance Version: ${applianceVersion}`,
    "",
  ].join("\n");
}
