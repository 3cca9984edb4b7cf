// The steps of a conversion, and their rollback. Their order lets a reboot at any point start a program that fits the
// data: the drop-ins precede the import, and the packaged unit, which cannot start upstream, follows it.

import { splitPair } from "../../platform/config/index.ts";
import { checkMachine } from "../check-conf.ts";
import type { Step } from "../cluster/steps.ts";
import { inspectData } from "../data-state.ts";
import type { DependentUnits } from "../dependent-units.ts";
import { AdminError } from "../error.ts";
import { findLeader } from "../observe/member-report.ts";
import { pollUntil } from "../poll.ts";
import { readJournalTail, type Service, showUnit } from "../service.ts";
import { inspectProcess } from "../service-state.ts";
import { MachineConfig } from "../settings/machine-config.ts";
import { findProgram } from "../settings/program.ts";
import { type ConvertedMember, findOwn, verifyMember } from "./check-cluster.ts";
import { type DropIn, dropInPath, findOwnProgram, isFixedByDropIn, writeDropIns } from "./drop-ins.ts";
import { formatConvertCommand, listEtcdUnits } from "./etcd-units.ts";
import { finishImport, type ImportOptions, importData } from "./import-data.ts";
import { rejectFindings } from "./inspect.ts";
import { hasKeptProgram, isPackaged, recordUnits } from "./kept-upstream.ts";
import { keptUnitPath, type UnitReplacement } from "./packaged-unit.ts";
import { listUnitFiles, readServiceLines, tryUnit } from "./trial-unit.ts";

export interface Conversion extends ConvertedMember, ImportOptions {
  readonly settingsFile: string;
  readonly config: MachineConfig;
  readonly service: Service;
  readonly dependents: DependentUnits;
  readonly dropIns: readonly DropIn[];
  readonly replacement: UnitReplacement | undefined;
  readonly isUpstreamRunning: boolean;
  readonly needsImport: boolean;
  readonly restarts: boolean;
  /** Whether nothing else needs the preserved program. */
  readonly releasesProgram: boolean;
}

interface Context extends Conversion {
  imported?: Awaited<ReturnType<typeof importData>>;
  /** Decided once, by the first step that is rolled back. */
  goesBack?: Promise<boolean>;
}

/** Empty if the member is converted. */
export async function planSteps(conversion: Conversion): Promise<Step[]> {
  const context: Context = { ...conversion };
  const { dependents, dropIns, needsImport, releasesProgram, replacement, restarts, service, settings } = context;
  const stopped = restarts ? [] : await dependents.listStopped();
  const steps = [
    ...(needsImport ? [trialStep(context)] : []),
    ...(restarts ? [stopStep(context)] : []),
    ...(dropIns.length > 0 ? [dropInStep(context)] : []),
    ...(needsImport ? [importStep(context)] : []),
    ...(replacement ? [replacementStep(replacement, context)] : []),
    ...(restarts ? [{ text: `start ${settings.name}`, run: () => start(context) }] : []),
    ...(stopped.length > 0 ? [{ text: `start ${stopped.join(", ")}`, run: () => dependents.start() }] : []),
  ];
  if (steps.length === 0 && !releasesProgram) return [];
  const verifying: Step = {
    text: `verify the program, the member ID and the data${releasesProgram ? ", and stop using upstream's program" : ""}`,
    async run() {
      const result = await verifyMember(context, Number(context.imported?.moved.revision ?? 0));
      await finishImport(service.name);
      return result;
    },
  };
  return [...steps, verifying];
}

/**
 * Whether the conversion returns to upstream after a failure. Upstream must never start on imported data, nor on the
 * original once the member has taken part in raft. A member that runs and waits for the others is left running.
 */
function goesBack(context: Context): Promise<boolean> {
  const decide = async (): Promise<boolean> => {
    const { imported, service, settings, settingsFile } = context;
    if (imported === undefined) return (await inspectData(settings)) === "upstream";
    const running = await inspectProcess(await MachineConfig.read(settingsFile));
    const isWaiting = running !== undefined && !(await readStart(service)).hasFailed;
    if (isWaiting || !(await imported.isUnused())) return false;
    await service.stop();
    if (await imported.isUnused()) return true;
    await service.start();
    return false;
  };
  context.goesBack ??= decide();
  return context.goesBack;
}

function trialStep({ config, dropIns, replacement, service, settings }: Context): Step {
  return {
    text: "try the appliance with the unit's account, directories and sandbox",
    async run() {
      const found = await findProgram(config);
      const program = found?.kind === "appliance" ? found.path : await findOwnProgram();
      const lines = replacement?.lines ?? (await readServiceLines(listUnitFiles(config), service.name));
      const added = dropIns.find(({ path }) => path === dropInPath(service.name))?.lines ?? [];
      return tryUnit([...lines, ...added], { program, settings });
    },
  };
}

function stopStep(context: Context): Step {
  const { access, config, dependents, isUpstreamRunning, service, settings, waitMs } = context;
  return {
    text: `stop ${settings.name}`,
    stops: service.name,
    async run() {
      // The plan may have waited long for its confirmation.
      const members = isUpstreamRunning ? await access.waitUntilHealthy(waitMs) : [];
      const hasOthers = members.filter(({ isLearner }) => !isLearner).length > 1;
      if (hasOthers && findLeader(members) === findOwn(members, context)) {
        await access.transferLeadership(findOwn(members, context), members);
      }
      await dependents.note();
      await service.stop();
      return undefined;
    },
    async undo() {
      if (!isUpstreamRunning || (await inspectData(settings)) !== "upstream") return undefined;
      const present = await MachineConfig.read(context.settingsFile);
      const isKept = (await hasKeptProgram()) && !isPackaged({ config: present });
      if ((await findProgram(config))?.kind !== "upstream" && !isKept) {
        throw new Error(
          "the unit cannot start upstream's program; repeat this command, or reinstall and start upstream",
        );
      }
      await service.start();
      await dependents.start();
      return "upstream etcd is starting on its unchanged data";
    },
  };
}

function dropInStep(context: Context): Step {
  const { dropIns, env, settings, settingsFile } = context;
  let restore: (() => Promise<void>) | undefined;
  const indent = "\n       ";
  return {
    text: `write ${dropIns.map(({ path, lines }) => [path, ...lines].join(indent)).join("\n     and ")}`,
    async run() {
      restore = await writeDropIns(dropIns);
      // Another drop-in may override this one.
      rejectFindings((await checkMachine(settingsFile, env)).findings.filter(isFixedByDropIn));
      return undefined;
    },
    async undo() {
      if (restore === undefined || (await inspectData(settings)) !== "upstream") return undefined;
      await restore();
      return "removed the drop-ins";
    },
  };
}

function importStep(context: Context): Step {
  return {
    text: `import the data of ${context.settings.name}, and keep the original`,
    async run() {
      // The launcher may depend on the record, and the directory may have changed since the installation.
      await recordUnits(await listEtcdUnits());
      context.imported = await importData(context.settings, context);
      return context.imported.text;
    },
    async undo(reporter) {
      if (context.imported === undefined) return undefined;
      if (!(await goesBack(context))) {
        reporter.warn("The data stays converted, since the member is running or has taken part in raft.");
        return undefined;
      }
      await context.imported.putBack();
      return "the original data is in use again";
    },
  };
}

function replacementStep(replacement: UnitReplacement, context: Context): Step {
  return {
    text: `replace the distribution's unit, ${keptUnitPath}, by the packaged one`,
    run: async () => void (await replacement.run()),
    async undo() {
      if (!(await goesBack(context))) return undefined;
      await replacement.undo();
      return "the distribution's unit is in effect again";
    },
  };
}

async function readStart({ name }: Service): Promise<{ readonly hasFailed: boolean; readonly status: string }> {
  const shown = new Map((await showUnit(name, ["Result", "NRestarts", "StatusText"])).map(splitPair));
  const hasFailed = shown.get("Result") !== "success" || Number(shown.get("NRestarts")) > 0;
  return { hasFailed, status: shown.get("StatusText") ?? "" };
}

async function start(context: Context): Promise<undefined> {
  const { access, dependents, service, settings, waitMs } = context;
  const endpoints = [...settings.advertiseClientUrls, ...settings.listenClientUrls].map(({ href }) => href);
  await service.start();
  const poll = async (): Promise<true> => {
    const { hasFailed, status } = await readStart(service);
    if (hasFailed) throw new AdminError("it has failed");
    await Promise.any(endpoints.map((endpoint) => access.getMetrics(endpoint))).catch(({ errors }: AggregateError) => {
      throw new Error(status || errors[0].message);
    });
    return true;
  };
  await pollUntil({ what: `${settings.name} to serve clients`, timeoutMs: waitMs, poll }).catch(
    async ({ message }: Error) => {
      const lines = [`${message}. The journal ends with:`, await readJournalTail(service.name)];
      lines.push(`Fix that, and run ${formatConvertCommand(service.name)} again.`);
      if (!(await goesBack(context))) {
        lines.push(
          "To go back instead, stop the service and use etcdutl export, as the manual's how-to/migrate.md describes.",
          "Do not start upstream on the kept original, which may be outdated.",
        );
      }
      throw new AdminError(lines.join("\n"));
    },
  );
  await dependents.start();
}
