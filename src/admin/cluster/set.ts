// etcdctl cluster set: changes settings on all members, one at a time, and takes them back if one does not return.

import { readPortableBackups, withBackupChanges } from "../backup/cluster-backups.ts";
import { backupVariablePrefix } from "../backup/settings.ts";
import { AdminError } from "../error.ts";
import { type PortableSettings, parseSettingOperands } from "../init/operator-settings.ts";
import { known } from "../observe/fact.ts";
import { formatNames, type MemberReport } from "../observe/member-report.ts";
import type { Reporter } from "../reporter.ts";
import type { Context } from "./actions/context.ts";
import { restartMemberStep } from "./actions/restart-member.ts";
import { type ClusterAccess, initialCheckMs } from "./cluster-access.ts";
import type { SettingsJoinFile } from "./join-file.ts";
import { observeCluster } from "./observe-cluster.ts";
import type { JoinFileOptions } from "./options.ts";
import { createContext } from "./prepare-task.ts";
import { leaderLast, quorumLossNotes } from "./restart.ts";
import { type RestarterOptions, toHost } from "./restarter.ts";
import { planSettingsFromFile, type SettingsEffect } from "./settings-from-file.ts";
import { runSteps, type Step, type Task } from "./steps.ts";

/** A member, and the way to its settings. */
interface Target {
  readonly member: MemberReport;
  /** Undefined if only the operator can reach its machine. */
  check(file: SettingsJoinFile): Promise<(SettingsEffect & { readonly changed: boolean }) | undefined>;
  apply(file: SettingsJoinFile, reporter: Reporter): Promise<void>;
}

/** Changes nothing, and checks every machine that it can reach. @throws {AdminError} */
export async function prepareSet(
  access: ClusterAccess,
  options: JoinFileOptions & RestarterOptions & { readonly operands: readonly string[] },
): Promise<Task> {
  const { operands, settingsFile } = options;
  const isForBackups = (operand: string): boolean => operand.startsWith(backupVariablePrefix) && operand.includes("=");
  const settings = parseSettingOperands(operands.filter((operand) => !isForBackups(operand)));
  const changes = operands.filter(isForBackups).map((operand) => operand.split(/=(.*)/s, 2));
  const seen = await observeCluster(access, options, { members: { healthyWithinMs: initialCheckMs }, facts: ["own"] });
  const [members, own] = [known(seen.members), known(seen.own)];
  if (own === undefined) throw new AdminError("run this command on the machine of a member");
  const backups =
    changes.length > 0 &&
    (await withBackupChanges(await readPortableBackups(settingsFile), Object.fromEntries(changes)));
  const context = await createContext(access, options);
  const steps: Step[] = [];
  for (const member of leaderLast(members)) {
    const target = member.id === own.member.id ? toOwnTarget(member, context) : toOtherTarget(member, context);
    const place = { format: 4, ...toHost(member), clusterId: access.clusterId! } as const;
    const file = { ...place, settings, ...(backups && { backups }) };
    const effect = await target.check(file);
    if (effect?.restarts ?? Object.keys(settings).length > 0) {
      steps.push(changeStep(target, { file, previous: effect?.previous, context }));
    } else if (effect?.changed !== false) {
      const text = `change the backups of ${member.shown}`;
      steps.push({ text, run: async (reporter) => void (await target.apply(file, reporter)) });
    }
  }
  const names = operands.map((operand) => operand.split("=")[0]).join(", ");
  if (steps.length === 0)
    return { title: `${formatNames(members)} run with these values of ${names}`, notes: [], steps };
  const notes = Object.keys(settings).length > 0 ? quorumLossNotes(members) : [];
  // Each step has observed its member's restart, and a machine without a unit cannot tell more.
  return { title: `Set ${names} on ${formatNames(members)}`, notes, steps, listUnmet: async () => [] };
}

function toOwnTarget(member: MemberReport, { options, restarter }: Context): Target {
  const plan = (file: SettingsJoinFile) =>
    planSettingsFromFile(file, options, async (reporter) => void (await restarter.restart(member, reporter)));
  return {
    member,
    check: (file) => plan(file).then(({ details, steps }) => ({ ...details, changed: steps.length > 0 })),
    apply: async (file, reporter) => runSteps((await plan(file)).steps, { reporter, isNested: true }),
  };
}

function toOtherTarget(member: MemberReport, { machines }: Context): Target {
  return {
    member,
    check: (file) => machines.checkFile(file, file) as ReturnType<Target["check"]>,
    async apply(file, reporter) {
      await machines.store(file);
      await machines.deliver(file, reporter);
    },
  };
}

interface Change {
  readonly file: SettingsJoinFile;
  readonly previous: PortableSettings | undefined;
  readonly context: Context;
}

/** A restart with all its checks, in which the member also gets the settings. */
function changeStep({ member, apply }: Target, { file, previous, context }: Change): Step {
  const { access, options } = context;
  let progress: "none" | "begun" | "done" = "none";
  const restartWith = (given: SettingsJoinFile): Step => {
    const restart = (_: unknown, reporter: Reporter): Promise<void> => {
      progress = "begun";
      return apply({ ...given, alwaysRestarts: true }, reporter);
    };
    const restarter = { ...context.restarter, restart };
    return restartMemberStep({ kind: "restart-member", member, comparesAll: false }, { ...context, restarter });
  };
  return {
    text: `change and restart ${member.shown}`,
    stops: context.restarter.findUnit(member),
    async run(reporter) {
      const result = await restartWith(file).run(reporter);
      progress = "done";
      return result;
    },
    async undo(reporter) {
      if (progress === "none") return undefined;
      if (previous === undefined) throw new Error("its former values are unknown; set them with this command");
      const { backups: _, ...former } = { ...file, settings: previous };
      if (progress === "done") await restartWith(former).run(reporter);
      else {
        // A member that has not returned cannot be healthy first. One that runs may be needed for the quorum.
        const isIt = ({ id }: MemberReport): boolean => id === member.id;
        const isRunning = (await access.members(false).catch(() => [])).find(isIt)?.status !== undefined;
        if (isRunning) await access.waitUntilHealthy(options.waitMs, isIt);
        await apply(former, reporter);
      }
      return `${member.name} has its former settings`;
    },
  };
}
