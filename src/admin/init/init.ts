// Renders and installs the settings file of a plan.

import { join } from "node:path";
import { pathExists } from "../../platform/host/index.ts";
import { isOccupied } from "../../store/datadir/layout/index.ts";
import type { CertPaths } from "../certs/paths.ts";
import { checkConf } from "../check-conf.ts";
import { ioFailure } from "../error.ts";
import type { Reporter } from "../reporter.ts";
import type { Environment } from "../run-child.ts";
import { checkStartable, formatFindings } from "../settings/check-startable.ts";
import { fillConf, writeOther } from "../settings/conf-file.ts";
import type { ConfValues } from "../settings/edit-conf.ts";
import type { MachineConfig } from "../settings/machine-config.ts";
import type { Joined } from "./join-cluster.ts";
import { isBootstrapVariable } from "./operator-settings.ts";
import { clusterSettings, joinSettings, type Plan, proxySettings, serviceFile, singleSettings } from "./plan.ts";
import { isSecure, secureNewCluster, type TlsSetup } from "./secure-cluster.ts";

export const kindDescriptions = {
  single: "a single member",
  cluster: "a new cluster",
  join: "a joining member",
  proxy: "a proxy",
};

/** The text of the settings file. @param joined - Required if the plan joins a cluster. */
export function renderConf(
  plan: Plan,
  { joined, now }: { readonly joined: Joined | undefined; readonly now: Date },
): string {
  return fillConf(planSettings(plan, joined), formatTitle(plan, now));
}

interface Comparison {
  /** The variables of the settings file. */
  readonly existing: ConfValues;
  readonly joined: Joined | undefined;
  readonly otherHostsDirectory: string;
  /** Whether the file must contain only the planned settings. Otherwise, the operator may have added more. */
  readonly isExact: boolean;
  /** Every run generates another token, so any token in the file matches a generated one. */
  readonly isTokenGenerated: boolean;
}

/** Whether an earlier run has written everything that `installConf` would. */
export async function isInstalled(plan: Plan, comparison: Comparison): Promise<boolean> {
  const { existing, joined, otherHostsDirectory, isExact, isTokenGenerated } = comparison;
  const planned = planSettings(plan, joined);
  const hasJoined =
    existing.get("ETCD_INITIAL_CLUSTER_STATE") === "existing" && (await isOccupied(join(plan.dataDir, "member")));
  const matches = (variable: string): boolean =>
    (planned.get(variable) ?? "") === (existing.get(variable) ?? "") ||
    (variable === "ETCD_INITIAL_CLUSTER_TOKEN" && isTokenGenerated && existing.has(variable)) ||
    (isBootstrapVariable(variable) && hasJoined && !isExact);
  // A single member's plan sets neither ETCD_PROXY nor ETCD_INITIAL_CLUSTER. They are compared anyway, so that the plan
  // does not match the file of a proxy or of a cluster.
  const compared = [...planned.keys(), ...(isExact ? existing.keys() : ["ETCD_PROXY", "ETCD_INITIAL_CLUSTER"])];
  const others = plan.kind === "cluster" && otherHostsDirectory !== "" ? plan.hosts : [];
  const paths = [
    ...(needsNewCertificates(plan) ? [planned.get("ETCD_CERT_FILE")!, planned.get("ETCD_KEY_FILE")!] : []),
    ...others.filter(({ name }) => name !== plan.name).map(({ name }) => join(otherHostsDirectory, `${name}.conf`)),
  ];
  return compared.every(matches) && (await Promise.all(paths.map(pathExists))).every(Boolean);
}

interface InstallOptions extends CertPaths {
  /** The new settings. */
  readonly config: MachineConfig;
  /** Directory for the settings files of a new cluster's other machines; empty for none. */
  readonly otherHostsDirectory: string;
  readonly skipCheck: boolean;
  readonly env: Environment;
  readonly reporter: Reporter;
  readonly now: () => Date;
}

interface Installed {
  /** The path of the old file's copy. */
  readonly kept: string | undefined;
  /** Undefined unless certificates were issued. */
  readonly secured: TlsSetup | undefined;
  /** Paths of the settings files for other machines, by member name. */
  readonly otherFiles: ReadonlyMap<string, string>;
  /** Further findings, about the service's account and sandbox. */
  readonly serviceFindings: readonly string[];
}

/** Checks the settings, issues the certificates of a new cluster, and installs both. @throws {AdminError} */
export async function installConf(plan: Plan, options: InstallOptions): Promise<Installed> {
  const { config, env, now, otherHostsDirectory, reporter, settingsFile, skipCheck } = options;
  const writesCertificates = needsNewCertificates(plan);
  const reported = await checkStartable(config, { env, skipCheck, writesCertificates });
  for (const line of reported) reporter.warn(line);
  const others = renderOtherConfs(plan, now());
  const [otherConfs, separate] = otherHostsDirectory === "" ? [others, none] : [none, others];
  for (const path of separate.keys().map((name) => join(otherHostsDirectory, `${name}.conf`))) {
    if (await pathExists(path)) throw ioFailure(`cannot write ${path}: file already exists`);
  }
  const secured = writesCertificates
    ? await secureNewCluster(config, { ...options, now: now(), otherConfs })
    : undefined;
  const otherFiles = new Map<string, string>();
  for (const [name, conf] of separate) otherFiles.set(name, await writeOther(otherHostsDirectory, name, conf));
  const [kept] = await config.write({ keepsOldAt: now() });
  const findings = settingsFile === serviceFile && !skipCheck ? formatFindings(await checkConf([], env)) : [];
  return { kept, secured, otherFiles, serviceFindings: findings.filter((line) => !reported.includes(line)) };
}

/** A joining member must already have its certificate. */
export function needsNewCertificates(plan: Plan): boolean {
  return isSecure(plan) && plan.kind !== "join";
}

export function planSettings(plan: Plan, joined: Joined | undefined): ConfValues {
  switch (plan.kind) {
    case "single":
      return singleSettings(plan);
    case "proxy":
      return proxySettings(plan);
    case "cluster":
      return clusterSettings(plan, plan.hosts.find(({ name }) => name === plan.name)!);
    case "join":
      return joinSettings(plan, joined!.initialCluster);
  }
}

function formatTitle({ kind, name }: Plan, now: Date): string {
  return `Written by etcdctl init on ${now.toISOString().slice(0, 10)}: ${kindDescriptions[kind]}, ${name}.`;
}

const none: ReadonlyMap<string, string> = new Map();

function renderOtherConfs(plan: Plan, now: Date): ReadonlyMap<string, string> {
  if (plan.kind !== "cluster") return none;
  const others = plan.hosts.filter(({ name }) => name !== plan.name);
  return new Map(
    others.map((host) => {
      const title = formatTitle({ ...plan, name: host.name }, now);
      return [host.name, fillConf(clusterSettings(plan, host), title)];
    }),
  );
}
