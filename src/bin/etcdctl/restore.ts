import { type ChosenPoint, formatTime } from "../../admin/backup/recorded.ts";
import { readMemberSettings } from "../../admin/certs/host-settings.ts";
import { queryRestoreParameters } from "../../admin/restore/query-members.ts";
import {
  checkStoppable,
  executeRestore,
  namesIn,
  planRestore,
  type RestoreOutcome,
  type RestorePlan,
  resolveRestoreSource,
} from "../../admin/restore/restore.ts";
import type { ClientOptions } from "../../client/light/index.ts";
import { badArguments, CliError, type CliInvocation, exitCodes, interruption } from "../../platform/cli/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { createReporter } from "./admin-adapter.ts";
import { clientOptions, prepare } from "./connection.ts";
import { confirm, readBackupLookup, readRestoreTarget } from "./restore-options.ts";

/** Restores this machine's member, as its settings describe it. */
export async function restore(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  prepare(invocation);
  const reporter = createReporter(io);
  const plan = await readPlan(invocation);
  for (const line of describePlan(plan)) reporter.info(line);
  if (flags.bool("dry-run")) return reporter.info("Nothing was changed: this was a dry run.");
  checkStoppable(plan);
  await confirm(invocation, "Restore this member?");
  const command = ["etcdctl restore", ...args, "--like", plan.settings.name].join(" ");
  const outcome = await executeRestore(plan, {
    token: flags.text("token"),
    raiseTo: flags.isGiven("raise-to") ? flags.number("raise-to") : undefined,
    waitMs: flags.durationMs("wait"),
    clock: io,
    reporter,
    storeLog: io.stderr,
    signal: interruption(io),
    onWaitingForQuorum: () => reporter.info(`Waiting for a majority. On ${plan.others.join(" and ")}: ${command}`),
    onForeignMember: (name) =>
      reporter.info(`${name} runs with different data: restore it too, with the command above`),
  });
  reporter.info(describeOutcome(outcome, { plan, memberFile: flags.text("file") }));
}

async function readPlan(invocation: CliInvocation): Promise<RestorePlan> {
  const { flags } = invocation;
  const memberFile = flags.text("file");
  const settings = await readMemberSettings(memberFile);
  const initialCluster =
    flags.text("initial-cluster") ||
    settings.initialCluster.flatMap(({ name, peerUrls }) => peerUrls.map(({ href }) => `${name}=${href}`)).join(",");
  if (initialCluster === "") {
    throw badArguments(
      `${memberFile} does not list the members of the cluster; pass --initial-cluster m1=http://10.0.0.1:2380,...`,
    );
  }
  if (flags.text("like") !== "") await applyLike(invocation, settings);
  return planRestore({
    memberFile,
    settings,
    initialCluster,
    chosen: await readPoint(invocation),
    serviceName: flags.text("service") || undefined,
    clientOptions: await memberClientOptions(invocation, settings),
  });
}

/** Sets the flags that the member in `--like` was restored with. */
async function applyLike({ args, flags }: CliInvocation, settings: Settings): Promise<void> {
  const { revision, raisedTo, token } = await queryRestoreParameters(settings, flags.text("like"));
  if (args.length === 0) flags.set("revision", String(revision));
  flags.set("raise-to", String(raisedTo));
  if (token !== "") flags.set("token", token);
}

function readPoint(invocation: CliInvocation): Promise<ChosenPoint> {
  const { args, flags, io } = invocation;
  const [path, ...others] = args;
  if (others.length > 0) throw badArguments("restore command accepts one file");
  const target = readRestoreTarget(flags, io.date());
  if ([path !== undefined, flags.bool("latest"), target !== undefined].filter(Boolean).length !== 1) {
    throw badArguments("exactly one of --latest, --revision, --at, --like or a file is required");
  }
  if (path !== undefined) return resolveRestoreSource({ kind: "file", path });
  return resolveRestoreSource({
    kind: "backups",
    lookup: readBackupLookup(invocation),
    target: target ?? { kind: "latest" },
  });
}

/** Connects to this machine's member with its own certificate, unless flags say otherwise. */
function memberClientOptions(invocation: CliInvocation, settings: Settings): Promise<ClientOptions> {
  const { flags } = invocation;
  const urls = [...settings.advertiseClientUrls, ...settings.listenClientUrls];
  const hasTlsFlags = ["cacert", "cert", "key"].some((name) => flags.isGiven(name));
  if (!hasTlsFlags && settings.certFile !== "" && settings.trustedCaFile !== "") {
    flags.set("cacert", settings.trustedCaFile);
    flags.set("cert", settings.certFile);
    flags.set("key", settings.keyFile);
  }
  return clientOptions(invocation, flags.isGiven("endpoints") ? flags.list("endpoints") : [urls[0]!.href]);
}

function describePlan(plan: RestorePlan): string[] {
  const { chosen, data, others, service, settings } = plan;
  const { atMs, backup, point, revision } = chosen;
  const recorded = revision - backup.revision;
  return [
    `backup    ${point.snapshot}`,
    `restores  revision ${revision}${atMs === undefined ? "" : ` of ${formatTime(atMs)}`}${recorded === 0 ? "" : `: the backup, and ${recorded} revisions recorded after it`}`,
    ...describeDropped(plan),
    `keeps     users, roles and alarms as they were at the backup, ${formatTime(backup.takenAtMs)}`,
    `member    ${settings.name}${others.length === 0 ? ", alone" : ` of a new cluster with ${others.join(", ")}: restore them too, with --like ${settings.name}`}`,
    `data      ${data.dataDir}; the current data is kept there as member.before-<time>`,
    `service   ${service === undefined ? "not managed by systemd: stop etcd first, and start it afterwards" : `${service.name} is stopped while the data is replaced, then started`}`,
  ];
}

function describeDropped({ chosen, currentRevision, isWritten, note }: RestorePlan): string[] {
  if (isWritten && note?.revision === chosen.revision) {
    return [`drops     what was written since the restore of ${note.restoredAt}`];
  }
  if (currentRevision === undefined || currentRevision <= chosen.revision) return [];
  return [`drops     what was written later, up to revision ${currentRevision}`];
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
        plan.others.length === 0 ? "" : `: it needs a majority of ${namesIn(plan.initialCluster).join(", ")}`;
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
