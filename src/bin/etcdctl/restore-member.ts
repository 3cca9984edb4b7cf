import type { ChosenPoint } from "../../admin/backup/recorded.ts";
import { formatTime } from "../../admin/backup/revision-at-time.ts";
import { readMemberSettings } from "../../admin/certs/host-settings.ts";
import { OtherMachines } from "../../admin/cluster/other-machines.ts";
import { verifyHost } from "../../admin/doctor/verify-host.ts";
import { describeMembersSource, findKnownMembers } from "../../admin/observe/known-members.ts";
import { type AuthEffect, rejectDisabling } from "../../admin/restore/auth-effect.ts";
import { findModel, type Model, StoreDeniedError } from "../../admin/restore/like-member.ts";
import { rejectOlderPoint } from "../../admin/restore/newer-backups.ts";
import { observeRestore, resolveRestoreSource } from "../../admin/restore/observe-restore.ts";
import { checkStoppable, planRestore, type RestorePlan } from "../../admin/restore/plan-restore.ts";
import { executeRestore, type RestoreOutcome } from "../../admin/restore/restore.ts";
import { OtherMembers } from "../../admin/restore/restore-others.ts";
import { isConfigured, parseMembers, selectMembers } from "../../admin/restore/restored-members.ts";
import type { ClientOptions } from "../../client/light/index.ts";
import { assert, escapeControls } from "../../platform/base/index.ts";
import {
  badArguments,
  CliError,
  type CliInvocation,
  exitCodes,
  interruption,
  openOutcome,
  ProgressLine,
} from "../../platform/cli/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { createStoreLog } from "./admin-adapter.ts";
import { useAdminIdentity } from "./admin-identity.ts";
import { clientOptions } from "./connection.ts";
import { confirm, describeTime, readBackupLookup, readRestoreTarget } from "./restore-options.ts";

const oneSourceText = "exactly one of --latest, --revision, --at, --like or a file is required";

const oldQuorumText =
  "the old cluster acknowledges writes while a majority of it runs, and they are dropped: stop the clients or all members first";

/** The restore of a machine that was set up for it. The operator has confirmed it already. */
interface NewMachine {
  readonly chosen: ChosenPoint;
  readonly isRehearsal: boolean;
}

/** Restores this machine's member, as its settings describe it. */
export async function restoreMember(
  invocation: CliInvocation,
  newMachine?: NewMachine,
): Promise<{ readonly isChanged: boolean; readonly fields: object }> {
  const { flags, io } = invocation;
  const { reporter, isDryRun } = openOutcome(invocation);
  const { facts, machine } = await observe(invocation, { isDryRun, point: newMachine?.chosen });
  const plan = planRestore(facts, {
    token: flags.text("token"),
    raiseTo: flags.isGiven("raise-to") ? flags.number("raise-to") : undefined,
    mayDisableAuth: flags.bool("disable-auth"),
    isForAll: flags.text("ssh-command") !== "" || flags.text("as") !== "",
  });
  const machines = new OtherMachines({ sshCommand: flags.text("ssh-command"), env: io.env });
  const remote = machines.hasSsh ? new OtherMembers(machines, plan) : undefined;
  const described = { isListed: flags.text("initial-cluster") !== "", hasSsh: machines.hasSsh };
  for (const line of newMachine ? describeUsers(plan, newMachine.chosen) : describePlan(plan, described))
    reporter.info(line);
  const wouldChange = !plan.isRepeat || plan.needsStart;
  if (wouldChange && plan.hasOldQuorum && newMachine === undefined) reporter.info(`clients   ${oldQuorumText}`);
  if (!plan.isRepeat && !plan.mayDisableAuth) rejectDisabling(plan.authEffect);
  if (remote !== undefined && plan.serviceName === undefined) {
    throw badArguments("--ssh-command needs members that systemd runs");
  }
  await remote?.check();
  if (isDryRun) {
    if (!wouldChange) reporter.info("This member is already restored to this point, so its data would be kept.");
    reporter.info("Nothing was changed: this was a dry run.");
    return { isChanged: wouldChange, fields: { revision: (plan.chosen ?? plan.model?.restored)?.revision } };
  }
  checkStoppable(plan);
  if (newMachine === undefined) await confirm(invocation, remote ? "Restore all members?" : "Restore this member?");
  const waitMs = flags.durationMs("wait");
  const command = `etcdctl restore --like ${plan.model?.label ?? plan.settings.name}`;
  // With --like, at least one of the others is restored already, and this machine does not know about the rest.
  const remaining = plan.model === undefined ? plan.others.join(" and ") : "each member that is not restored yet";
  const options = {
    ...machine,
    waitMs,
    isTemporary: newMachine?.isRehearsal === true,
    clock: io,
    reporter,
    storeLog: createStoreLog(io),
    signal: interruption(io),
    onWaitingForQuorum: async () =>
      remote
        ? remote.restore({ waitMs, reporter })
        : reporter.info(`Waiting for a majority. On ${remaining}: ${command}`),
    onForeignMember: (name: string) =>
      reporter.info(`${name} runs with different data: restore it too, with the command above`),
  };
  const outcome = await executeRestore(plan, options).catch(async (error: unknown) => {
    if (!(error instanceof StoreDeniedError)) throw error;
    reporter.warn(`Warning: ${error.message}. Using this machine's backups; a snapshot file can be given too.`);
    return executeRestore({ ...plan, chosen: await readPoint(invocation) }, options);
  });
  // The first member's command goes on to the next machine, and returns to this one.
  if (outcome.kind === "unhealthy" && flags.text("as") !== "" && waitMs === 0) return { isChanged: true, fields: {} };
  if (outcome.kind === "healthy") await verifyHost(flags.text("file"));
  reporter.info(describeOutcome(outcome, { plan, memberFile: flags.text("file") }));
  assert("restored" in outcome, "an incomplete restore is an error");
  const { revision, raisedTo, keys } = outcome.restored;
  return { isChanged: outcome.isChanged, fields: { revision, raisedTo, keys, isHealthy: outcome.kind === "healthy" } };
}

async function observe(
  invocation: CliInvocation,
  { isDryRun, point }: { readonly isDryRun: boolean; readonly point: ChosenPoint | undefined },
): ReturnType<typeof observeRestore> {
  const { args, flags, io } = invocation;
  const [memberFile, like, listed] = [flags.text("file"), flags.text("like"), flags.text("initial-cluster")];
  const settings = await readMemberSettings(memberFile);
  const known = await findKnownMembers(settings);
  const model = like === "" ? undefined : await findModel(like, { settings, known });
  if (model !== undefined) applyLike(invocation, model);
  const members = listed === "" ? (model?.members ?? selectMembers(settings, known)) : parseMembers(listed);
  const isCopied = model !== undefined && listed === "" && args.length === 0;
  const chosen = isCopied ? undefined : (point ?? (await readPoint(invocation)));
  const clientOptions = await memberClientOptions(invocation, settings);
  if (point === undefined && flags.bool("latest") && !flags.bool("local")) {
    await rejectOlderPoint(chosen!, { settings, known, clientOptions, nowMs: io.date().getTime() });
  }
  return observeRestore({
    isDryRun,
    memberFile,
    settings,
    members,
    known,
    model,
    chosen,
    lookup: model !== undefined || flags.isGiven("raise-to") ? undefined : readBackupLookup(invocation),
    serviceName: flags.text("service") || undefined,
    clientOptions,
  });
}

/** Sets the flags that the member in `--like` was restored with. */
function applyLike({ args, flags }: CliInvocation, { restored }: Model): void {
  if (flags.bool("latest") || flags.isGiven("at")) throw badArguments(oneSourceText);
  const { revision, raisedTo = 0, name: token } = restored;
  if (args.length === 0) flags.set("revision", String(revision));
  flags.set("raise-to", String(raisedTo));
  if (token !== "") flags.set("token", token);
}

function readPoint(invocation: CliInvocation): Promise<ChosenPoint> {
  const { args, flags } = invocation;
  const [path, ...others] = args;
  if (others.length > 0) throw badArguments("restore command accepts one file");
  const target = readRestoreTarget(invocation);
  if ([path !== undefined, flags.bool("latest"), target !== undefined].filter(Boolean).length !== 1) {
    throw badArguments(oneSourceText);
  }
  if (target?.kind === "time") openOutcome(invocation).reporter.info(`time      ${describeTime(target)}`);
  const point = resolveRestoreSource(
    path === undefined
      ? { kind: "backups", lookup: readBackupLookup(invocation), target: target ?? { kind: "latest" } }
      : { kind: "file", path },
  );
  return new ProgressLine(invocation.io).during(() => "reading the backup", point);
}

async function memberClientOptions(invocation: CliInvocation, settings: Settings): Promise<ClientOptions> {
  const { flags } = invocation;
  const urls = [...settings.advertiseClientUrls, ...settings.listenClientUrls];
  await useAdminIdentity(invocation, {});
  return clientOptions(invocation, flags.isGiven("endpoints") ? flags.list("endpoints") : [urls[0]!.href]);
}

function describePlan(
  plan: RestorePlan,
  { isListed, hasSsh }: { readonly isListed: boolean; readonly hasSsh: boolean },
): string[] {
  const { chosen, dataDir, known, members, model, others, serviceName, settings } = plan;
  const listSource = isListed ? "--initial-cluster" : (model?.label ?? describeMembersSource(known.source));
  const how = hasSsh ? ", which are restored next" : `: restore them too, with --like ${settings.name}`;
  const advice = model === undefined ? how : "";
  return [
    ...(chosen === undefined ? describeCopy(plan, model!) : describePoint(plan, chosen)),
    `member    ${settings.name}${others.length === 0 ? ", alone" : ` of a new cluster with ${others.join(", ")}${advice}`}`,
    ...(isConfigured(settings, members)
      ? []
      : [`settings  list other members than ${listSource}, which takes precedence; they are updated`]),
    `data      ${dataDir}; the current data is kept there as member.before-<time>`,
    `service   ${serviceName === undefined ? "not managed by systemd: stop etcd first, and start it afterwards" : `${serviceName} is stopped while the data is replaced, then started`}`,
    ...plan.serviceNotes.map((note) => `warning   ${note}`),
  ];
}

function describeCopy(plan: RestorePlan, { label, peerUrl, restored }: Model): string[] {
  return [
    `backup    the data of ${label}, from ${peerUrl}`,
    `restores  revision ${restored.revision}, as on ${label}`,
    ...(plan.note?.token === restored.token ? [] : describeDropped(plan, restored)),
    `keeps     users, roles and the state of authentication as on ${label}`,
  ];
}

function describePoint(plan: RestorePlan, chosen: ChosenPoint): string[] {
  return [
    `backup    ${chosen.point.snapshot}`,
    describeRevision(chosen),
    ...describeDropped(plan, chosen),
    ...describeUsers(plan, chosen),
  ];
}

export function describeRevision({ atMs, backup, revision }: ChosenPoint): string {
  const recorded = revision - backup.revision;
  return `restores  revision ${revision}${atMs === undefined ? "" : ` of ${formatTime(atMs)}`}${recorded === 0 ? "" : `: the backup, and ${recorded} revisions recorded after it`}`;
}

function describeUsers(plan: RestorePlan, { backup }: ChosenPoint): string[] {
  return [
    `keeps     users, roles and alarms as they were at the backup, ${formatTime(backup.takenAtMs)}`,
    ...(plan.authEffect === undefined ? [] : describeAuth(plan.authEffect)),
  ];
}

function describeAuth({ before, after, changes }: AuthEffect): string[] {
  const isKnown = before === "on" || before === "off";
  const state = after === "on" ? "on" : "OFF: every client that can connect may read and change all keys";
  const lists = [
    [changes.returningUsers, "come back, with their passwords and permissions"],
    [changes.returningPasswords, "get their former passwords"],
    [changes.revertedUsers, "get their former roles and permissions"],
    [changes.lostUsers, "are deleted"],
  ] as const;
  return [
    ...(before === after ? [] : [`auth      ${isKnown ? "is turned" : "will be"} ${state}`]),
    ...lists
      .filter(([names]) => names.length > 0)
      .map(([names, effect]) => `users     ${effect}: ${names.map((name) => escapeControls(name)).join(", ")}`),
  ];
}

function describeDropped(plan: RestorePlan, chosen: { revision: number }): string[] {
  const { currentRevision, isRepeat, isWritten, note, reachedRevision } = plan;
  if (isRepeat) return [];
  if (isWritten && note?.revision === chosen.revision) {
    return [`drops     what was written since the restore of ${note.restoredAt}`];
  }
  if (currentRevision !== undefined && currentRevision > chosen.revision) {
    return [`drops     what was written later, up to revision ${currentRevision}`];
  }
  return reachedRevision > chosen.revision ? ["drops     what was written later"] : [];
}

/** @throws {CliError} if the restore is incomplete */
function describeOutcome(
  outcome: RestoreOutcome,
  { plan, memberFile }: { readonly plan: RestorePlan; readonly memberFile: string },
): string {
  switch (outcome.kind) {
    case "aborted":
      throw new CliError(exitCodes.interrupted, "interrupted: the member's data is unchanged");
    case "unhealthy": {
      const quorum =
        plan.others.length === 0
          ? ""
          : `: it needs a majority of ${[plan.settings.name, ...plan.others].sort().join(", ")}`;
      throw new CliError(
        outcome.isInterrupted ? exitCodes.interrupted : exitCodes.error,
        `the data is restored and ${outcome.serviceName} is running, but not healthy yet${quorum}. Run the same command to keep waiting`,
      );
    }
    case "stopped": {
      const { keys, revision } = outcome.restored;
      return `Restored ${keys} keys of revision ${revision}. Start the member: etcd --config-file ${memberFile}`;
    }
    case "healthy": {
      const { keys, revision, raisedTo } = outcome.restored;
      const next = raisedTo === undefined ? "" : `; the next revision is ${raisedTo + 1}`;
      return `Restored and healthy: ${keys} keys of revision ${revision}${next}`;
    }
  }
}
