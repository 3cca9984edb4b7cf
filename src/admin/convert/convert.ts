// etcdctl cluster convert: replaces upstream etcd by the appliance in one unit. Each step is planned from the
// machine's state, so a repeated command continues an interrupted one.

import { basename } from "node:path";
import { isRoot } from "../../platform/host/index.ts";
import { findTooOldVersion } from "../../store/datadir/index.ts";
import { resolveMemberSettings } from "../certs/host-settings.ts";
import { checkMachine } from "../check-conf.ts";
import type { ClusterAccess } from "../cluster/cluster-access.ts";
import { readDataIds } from "../cluster/local-member.ts";
import type { TaskOptions } from "../cluster/options.ts";
import type { Task } from "../cluster/steps.ts";
import { inspectData } from "../data-state.ts";
import { DependentUnits } from "../dependent-units.ts";
import { AdminError, invalidArgument } from "../error.ts";
import { findService } from "../service.ts";
import { inspectProcess, type RunningProcess } from "../service-state.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import { inspectProgram } from "../settings/program.ts";
import { findUnitName } from "../unit-name.ts";
import { checkCluster, verifyMember } from "./check-cluster.ts";
import { planSteps } from "./conversion-steps.ts";
import { type DropIn, isFixedByDropIn, planDropIns } from "./drop-ins.ts";
import { listEtcdUnits, toSettingsFile } from "./etcd-units.ts";
import type { ImportOptions } from "./import-data.ts";
import { compareWithRunning, isAboutPaths, isUncertain, rejectFindings, requireSpace } from "./inspect.ts";
import { hasKeptProgram, listUpstreamUsers } from "./kept-upstream.ts";
import { planPackagedUnit } from "./packaged-unit.ts";
import { describeOpenApis, planClosedApis } from "./served-apis.ts";

interface ConvertOptions extends TaskOptions, ImportOptions {
  readonly settingsFile: string;
  /** Whether the operator has consented to a looser sandbox, or is going to be asked. */
  readonly mayLoosen: boolean;
}

/** @throws {AdminError} */
export async function planConversion(access: ClusterAccess, options: ConvertOptions): Promise<Task> {
  const { env } = options;
  const unit = findUnitName(options.settingsFile);
  const service = isRoot() && unit !== undefined ? await findService(unit) : undefined;
  if (unit === undefined || service === undefined) {
    throw invalidArgument(`this command needs root, and ${unit ?? "etcd"}.service; ${manualAdvice}`);
  }
  const settingsFile = toSettingsFile(unit);
  const config = await MachineConfig.read(settingsFile);
  rejectPrivateFiles(config);
  const { findings } = await checkMachine(settingsFile, env);
  const resolution = await resolveMemberSettings(config);
  const { settings } = resolution;
  const { name, dataDir } = settings;
  const [state, running] = [await inspectData(settings), await inspectProcess(config)];
  rejectFindings(findings.filter(isUncertain));
  const isUpstreamRunning = running !== undefined && (await isUpstream(running));
  const notes = isUpstreamRunning ? await compareWithRunning(running, resolution) : [];
  if (state === "empty" || state === "proxy") {
    throw new AdminError(`${dataDir}, the data directory of ${unit}.service, holds no member; ${manualAdvice}`);
  }
  if (isUpstreamRunning !== (state === "upstream in use")) {
    const text = isUpstreamRunning
      ? `the running etcd does not use ${dataDir}`
      : `a process outside of ${unit}.service uses ${dataDir}`;
    throw new AdminError(`${text}: correct the settings, or stop that process first`);
  }
  const problems = findings.filter(({ severity, code }) => severity === "problem" && code !== "data-dir-upstream");
  rejectFindings(problems.filter((one) => !isFixedByDropIn(one) && !(running && isAboutPaths(one))));
  const needsImport = state.startsWith("upstream");
  const tooOld = state === "upstream" ? await findTooOldVersion(settings) : undefined;
  if (tooOld !== undefined) throw new AdminError(`upgrade the cluster from ${tooOld} to upstream's 3.4 first`);
  if (needsImport) await requireSpace(settings);
  const member = { ...options, access, settings, ids: await readDataIds(dataDir, settingsFile) };
  const closedApis: string[] = [];
  if (isUpstreamRunning) {
    const cluster = await checkCluster(member);
    notes.push(...cluster.notes);
    closedApis.push(...(await planClosedApis(resolution, (path) => access.getHttpStatus(cluster.endpoint, path))));
  } else if (needsImport) notes.push(...describeOpenApis(resolution));
  const dropIns = await planDropIns(config, { unit, findings, closedApis });
  notes.push(...(await describeChanges(dropIns, options)));
  const units = await listEtcdUnits();
  const others = (await hasKeptProgram()) ? await listUpstreamUsers(units, unit) : undefined;
  if (others?.length) notes.push(`upstream's program stays in use for ${others.join(", ")}`);
  const steps = await planSteps({
    ...member,
    settingsFile,
    config,
    service,
    dependents: new DependentUnits(unit),
    dropIns,
    replacement: unit === "etcd" ? await planPackagedUnit(units, env) : undefined,
    isUpstreamRunning,
    needsImport,
    // An appliance that already serves gets any change of its unit at its next start.
    restarts: state !== "member" || config.unit.properties?.get("ActiveState") !== "active",
    releasesProgram: others?.length === 0,
  });
  if (steps.length === 0) {
    return {
      title: `${name} is converted`,
      notes: [],
      steps,
      verify: async () => void (await verifyMember(member, 0)),
    };
  }
  if (settings.forceNewCluster)
    throw new AdminError("remove --force-new-cluster first: a start would drop all other members");
  return { title: `Convert ${name} in ${unit}.service, with its data in ${dataDir}`, notes, steps };
}

const manualAdvice = "for a member that runs in another way, see the manual's how-to/migrate.md";

/** The checks run outside of the unit, and would see other files than the service. */
function rejectPrivateFiles({ unit: { properties } }: MachineConfig): void {
  const name = ["RootDirectory", "RootImage", "DynamicUser"].find((one) => (properties?.get(one) || "no") !== "no");
  if (name !== undefined) throw new AdminError(`cannot check a unit with ${name}=; ${manualAdvice}`);
}

/** The appliance runs as Node.js, or as the tarball's executable. A package may have replaced upstream's file. */
async function isUpstream({ program, pid }: RunningProcess): Promise<boolean> {
  return basename(program).startsWith("etcd") && (await inspectProgram(`/proc/${pid}/exe`)).kind === "upstream";
}

/** @throws {AdminError} without the operator's consent */
async function describeChanges(dropIns: readonly DropIn[], { env, mayLoosen }: ConvertOptions): Promise<string[]> {
  const notes = dropIns
    .filter(({ loosening }) => loosening.length > 0)
    .map(({ path, loosening }) => `${path} loosens a sandbox: ${loosening.join(", ")}`);
  if (notes.length > 0 && !mayLoosen) {
    throw invalidArgument(["nothing was changed; pass --loosen-sandbox to consent to this:", ...notes].join("\n"));
  }
  if (dropIns.some(({ lines }) => lines.includes("ExecStart="))) {
    notes.push("the drop-in overrides ExecStart=, so make later changes of the flags there");
  }
  const { path, kind } = await inspectProgram("etcdctl", env.PATH);
  return kind === "upstream"
    ? [...notes, `upstream's ${path} comes first in PATH, and lacks the appliance's commands`]
    : notes;
}
