// etcdctl cluster convert: replaces upstream etcd by the appliance in this machine's unit. Each step is planned from
// the machine's state, so a repeated command continues an interrupted one.

import { basename } from "node:path";
import { ClientError, formatUpstreamError } from "../../client/light/index.ts";
import { type Settings, splitPair } from "../../platform/config/index.ts";
import { isRoot } from "../../platform/host/index.ts";
import { services } from "../../wire/protobuf/index.ts";
import { resolveMemberSettings } from "../certs/host-settings.ts";
import { compareData } from "../cluster/actions/restart-member.ts";
import type { ClusterAccess } from "../cluster/cluster-access.ts";
import { initialCheckMs } from "../cluster/cluster-access.ts";
import { readDataIds } from "../cluster/local-member.ts";
import type { TaskOptions } from "../cluster/options.ts";
import { quorumLossNotes } from "../cluster/restart.ts";
import type { Step, Task } from "../cluster/steps.ts";
import { inspectData } from "../data-state.ts";
import { DependentUnits } from "../dependent-units.ts";
import { AdminError, invalidArgument } from "../error.ts";
import { findLeader, type MemberReport } from "../observe/member-report.ts";
import { pollUntil } from "../poll.ts";
import { findService, readJournalTail, type Service, showUnit } from "../service.ts";
import { inspectProcess, type RunningProcess } from "../service-state.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import { findProgram, inspectProgram } from "../settings/program.ts";
import { findUnitName } from "../unit-name.ts";
import { type DropIn, dropInPath, findOwnProgram, isFixedByDropIn, planDropIns, writeDropIns } from "./drop-ins.ts";
import { inspectFutureUnit, tryFutureUnit } from "./future-unit.ts";
import { convertCommand, type ImportOptions, importData } from "./import-data.ts";
import { compareWithRunning, isUncertain, rejectFindings, requireSpace } from "./inspect.ts";
import { findKeptUpstream, keptUnitPath, releaseUpstream } from "./kept-upstream.ts";
import { describeOpenApis, planClosedApis } from "./served-apis.ts";

const { UserList } = services["etcdserverpb.Auth"];

interface ConvertOptions extends TaskOptions, ImportOptions {
  /** Whether the operator has consented to a looser sandbox, or is going to be asked. */
  readonly mayLoosen: boolean;
}

interface Context extends ConvertOptions {
  readonly access: ClusterAccess;
  /** The machine as it will be after the conversion. */
  readonly config: MachineConfig;
  readonly settings: Settings;
  readonly service: Service;
  readonly dependents: DependentUnits;
  /** The IDs in the WAL. */
  readonly ids: Awaited<ReturnType<typeof readDataIds>>;
}

/** @throws {AdminError} */
export async function planConversion(access: ClusterAccess, options: ConvertOptions): Promise<Task> {
  const { settingsFile } = options;
  const service = isRoot() && findUnitName(settingsFile) === "etcd" ? await findService("etcd") : undefined;
  if (service === undefined) throw invalidArgument(`this command needs root, and etcd.service; ${manualAdvice}`);
  const present = await MachineConfig.read(settingsFile);
  rejectPrivateFiles(present);
  const { config, findings } = await inspectFutureUnit(present, options);
  const resolution = await resolveMemberSettings(config);
  const { settings } = resolution;
  const { name, dataDir } = settings;
  const [state, running] = [await inspectData(settings), await inspectProcess(present)];
  rejectFindings(findings.filter(isUncertain));
  const isUpstreamRunning = running !== undefined && (await isUpstream(running));
  const notes = isUpstreamRunning ? await compareWithRunning(running, resolution) : [];
  if (state === "empty" || state === "proxy") {
    throw new AdminError(`${dataDir}, the data directory of etcd.service, holds no member; ${manualAdvice}`);
  }
  if (isUpstreamRunning !== (state === "upstream in use")) {
    const text = isUpstreamRunning
      ? `the running etcd does not use ${dataDir}`
      : `a process outside of etcd.service uses ${dataDir}`;
    throw new AdminError(`${text}: correct the settings, or stop that process first`);
  }
  rejectFindings(
    findings.filter((one) => one.severity === "problem" && one.code !== "data-dir-upstream" && !isFixedByDropIn(one)),
  );
  const needsImport = state.startsWith("upstream");
  if (needsImport) await requireSpace(settings);
  const ids = await readDataIds(dataDir, settingsFile);
  const context = { ...options, access, config, settings, service, ids, dependents: new DependentUnits("etcd") };
  const closedApis: string[] = [];
  if (isUpstreamRunning) {
    const cluster = await checkCluster(context);
    notes.push(...cluster.notes);
    closedApis.push(...(await planClosedApis(resolution, (path) => access.getHttpStatus(cluster.endpoint, path))));
  } else if (needsImport) notes.push(...describeOpenApis(resolution));
  const dropIns = await planDropIns(config, { findings, closedApis });
  notes.push(...(await describeChanges(dropIns, options)));
  // An appliance that already serves gets any change of its unit at its next start.
  const restarts = state !== "member" || present.unit.properties?.get("ActiveState") !== "active";
  const steps = await planSteps(context, { dropIns, restarts, needsImport, isUpstreamRunning });
  if (steps.length === 0)
    return { title: `${name} is converted`, notes: [], steps, verify: async () => void (await verify(context, 0)) };
  if (settings.forceNewCluster)
    throw new AdminError("remove --force-new-cluster first: a start would drop all other members");
  return { title: `Convert ${name}, with its data in ${dataDir}`, notes, steps };
}

interface Needs {
  readonly dropIns: readonly DropIn[];
  readonly restarts: boolean;
  readonly needsImport: boolean;
  readonly isUpstreamRunning: boolean;
}

async function planSteps(
  context: Context,
  { dropIns, restarts, needsImport, isUpstreamRunning }: Needs,
): Promise<Step[]> {
  const { settings, dependents } = context;
  const { name } = settings;
  const stopped = restarts ? [] : await dependents.listStopped();
  let revision = 0;
  const importing: Step = {
    text: `import the data of ${name}, and keep the original`,
    async run() {
      const imported = await importData(settings, context);
      revision = imported.revision;
      return imported.text;
    },
  };
  const steps = [
    ...(needsImport ? [trialStep(dropIns, context)] : []),
    ...(restarts ? [stopStep(context, isUpstreamRunning)] : []),
    ...(dropIns.length > 0 ? [dropInStep(dropIns, context)] : []),
    ...(needsImport ? [importing] : []),
    ...(await planRelease()),
    ...(restarts ? [{ text: `start ${name}`, run: () => start(context) }] : []),
    ...(stopped.length > 0 ? [{ text: `start ${stopped.join(", ")}`, run: () => dependents.start() }] : []),
  ];
  const verifying = { text: "verify the program, the member ID and the data", run: () => verify(context, revision) };
  return steps.length === 0 ? [] : [...steps, verifying];
}

function trialStep(dropIns: readonly DropIn[], { config, settings }: Context): Step {
  return {
    text: "try the appliance with the unit's account, directories and sandbox",
    async run() {
      const found = await findProgram(config);
      const program = found?.kind === "appliance" ? found.path : await findOwnProgram();
      const added = dropIns.find(({ path }) => path === dropInPath("etcd"))?.lines ?? [];
      return tryFutureUnit(settings, { program, added });
    },
  };
}

/** This follows the import, so that a reboot before its end still starts upstream. */
async function planRelease(): Promise<Step[]> {
  const kept = await findKeptUpstream();
  const parts = [...(kept.hasProgram ? ["program"] : []), ...(kept.hasStandardUnit ? [`unit, ${keptUnitPath}`] : [])];
  return parts.length === 0
    ? []
    : [{ text: `stop using upstream's ${parts.join(" and ")}`, run: () => releaseUpstream(kept) }];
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

/**
 * Checks that the cluster can spare the member, and that the result can be verified.
 * @returns notes for the plan, and the member's endpoint
 */
async function checkCluster(context: Context): Promise<{ notes: string[]; endpoint: string }> {
  const { access } = context;
  await access.call(UserList, UserList.request.create()).catch((error: unknown) => {
    if (!(error instanceof ClientError)) throw error;
    if (error.isTransient) return;
    throw new AdminError(
      `${formatUpstreamError(error)}: pass --user root, or its --cert with --key, --cacert and --endpoints`,
    );
  });
  const members = await access.waitUntilHealthy(initialCheckMs);
  const own = findOwn(members, context);
  if (/^3\.[0-3]\./.test(own.status!.version)) throw new AdminError("upgrade the cluster to upstream's 3.4 first");
  const others = members.filter((member) => member !== own);
  const programs = await Promise.all(others.map((member) => access.getProcessInfo(member).catch(() => undefined)));
  const isLast = programs.every((program) => program?.isAppliance);
  const rise = "this is the last upstream member, so the cluster version rises to 3.7";
  const notes = [...quorumLossNotes(members), ...(isLast && !own.status!.version.startsWith("3.7.") ? [rise] : [])];
  return { notes, endpoint: own.endpoint! };
}

function findOwn(members: readonly MemberReport[], { ids, settings }: Context): MemberReport {
  const own = members.find(({ id }) => id.toString(16) === ids?.memberId);
  if (own !== undefined) return own;
  throw new AdminError(
    `the cluster does not list the member in ${settings.dataDir}, ${ids?.memberId ?? "whose WAL is unreadable"}`,
  );
}

/** Upstream must never start on imported data, so nothing is rolled back once the import has succeeded. */
async function isUnconverted({ settings }: Context): Promise<boolean> {
  return (await inspectData(settings)) === "upstream";
}

function stopStep(context: Context, isRunning: boolean): Step {
  const { access, config, dependents, service, settings, waitMs } = context;
  return {
    text: `stop ${settings.name}`,
    stops: service.name,
    async run() {
      // The plan may have waited long for its confirmation.
      const members = isRunning ? await access.waitUntilHealthy(waitMs) : [];
      const hasOthers = members.filter(({ isLearner }) => !isLearner).length > 1;
      if (hasOthers && findLeader(members) === findOwn(members, context)) {
        await access.transferLeadership(findOwn(members, context), members);
      }
      await dependents.note();
      await service.stop();
      return undefined;
    },
    async undo() {
      if (!isRunning || !(await isUnconverted(context))) return undefined;
      if ((await findProgram(config))?.kind !== "upstream" && !(await findKeptUpstream()).hasProgram) {
        throw new Error(
          "the package has replaced upstream's program; repeat this command, or reinstall and start upstream",
        );
      }
      await service.start();
      await dependents.start();
      return "upstream etcd is starting on its unchanged data";
    },
  };
}

function dropInStep(dropIns: readonly DropIn[], context: Context): Step {
  let restore: (() => Promise<void>) | undefined;
  const indent = "\n       ";
  return {
    text: `write ${dropIns.map(({ path, lines }) => [path, ...lines].join(indent)).join("\n     and ")}`,
    async run() {
      restore = await writeDropIns(dropIns);
      // Another drop-in may override this one.
      const { findings } = await inspectFutureUnit(await MachineConfig.read(context.settingsFile), context);
      rejectFindings(findings.filter(isFixedByDropIn));
      return undefined;
    },
    async undo() {
      if (restore === undefined || !(await isUnconverted(context))) return undefined;
      await restore();
      return "removed the drop-ins";
    },
  };
}

async function start({ access, dependents, service, settings, waitMs }: Context): Promise<undefined> {
  const endpoints = [...settings.advertiseClientUrls, ...settings.listenClientUrls].map(({ href }) => href);
  await service.start();
  const poll = async (): Promise<true> => {
    const shown = new Map((await showUnit(service.name, ["Result", "NRestarts", "StatusText"])).map(splitPair));
    if (shown.get("Result") !== "success" || Number(shown.get("NRestarts")) > 0) throw new AdminError("it has failed");
    await Promise.any(endpoints.map((endpoint) => access.getMetrics(endpoint))).catch(({ errors }: AggregateError) => {
      throw new Error(shown.get("StatusText") || errors[0].message);
    });
    return true;
  };
  await pollUntil({ what: `${settings.name} to serve clients`, timeoutMs: waitMs, poll }).catch(
    async ({ message }: Error) => {
      const lines = [
        `${message}. The journal ends with:`,
        await readJournalTail(service.name),
        `Fix that, and run ${convertCommand} again. To go back instead, stop the service and use etcdutl export,`,
        "as the manual's how-to/migrate.md describes. Do not start upstream on the kept original, which may be outdated.",
      ];
      throw new AdminError(lines.join("\n"));
    },
  );
  await dependents.start();
}

/** @param imported - The revision of the imported data. */
async function verify(context: Context, imported: number): Promise<string> {
  const { access, ids, waitMs } = context;
  const isOtherAndDown = ({ id, status }: MemberReport): boolean => id.toString(16) !== ids?.memberId && !status;
  const members = await access.waitUntilHealthy(waitMs, isOtherAndDown);
  const own = findOwn(members, context);
  const { clusterId, revision } = own.status!.header!;
  const { isAppliance, release } = await access.getProcessInfo(own);
  if (!isAppliance) throw new AdminError(`${own.shown} still runs upstream etcd`);
  if (clusterId.toString(16) !== ids!.clusterId || revision < imported) {
    throw new AdminError(`${own.shown} serves other data: revision ${revision} of cluster ${clusterId.toString(16)}`);
  }
  const other = members.find((member) => member !== own && !member.isLearner && member.status);
  const same = other && (await compareData([own, other], { access, timeoutMs: waitMs }));
  return `release ${release} runs as member ${ids!.memberId}; ${same ?? `its revision is ${revision}`}`;
}
