// etcdctl init without --from and --replace: writes the settings. Only --auth starts the member.

import { randomBytes } from "node:crypto";
import { runTask } from "../../../admin/cluster/steps.ts";
import { fetchRetention } from "../../../admin/init/cluster-retention.ts";
import {
  installConf,
  isInstalled,
  kindDescriptions,
  needsNewCertificates,
  renderConf,
} from "../../../admin/init/init.ts";
import { type Joined, joinCluster } from "../../../admin/init/join-cluster.ts";
import { nextSteps } from "../../../admin/init/next-steps.ts";
import { describeLostSettings, parseSettingOperands } from "../../../admin/init/operator-settings.ts";
import type { Plan } from "../../../admin/init/plan.ts";
import { recommend } from "../../../admin/init/recommended.ts";
import { type TlsSetup, withRenewal } from "../../../admin/init/secure-cluster.ts";
import { parseConf } from "../../../admin/settings/edit-conf.ts";
import { MachineConfig } from "../../../admin/settings/machine-config.ts";
import {
  badArguments,
  CliError,
  type CliInvocation,
  exitCodes,
  openOutcome,
  unsupported,
} from "../../../platform/cli/index.ts";
import { readCertPaths } from "../cert-paths.ts";
import { prepare } from "../connection.ts";
import { promptYesNo } from "../prompt.ts";
import { needsTls } from "./choose-tls.ts";
import { readConnectOptions, useMemberCertificate } from "./connect.ts";
import { isPlanned, readPlan } from "./plan-flags.ts";
import { promptForPlan } from "./plan-prompts.ts";
import { checkAuthFlag, planServices } from "./plan-services.ts";

const tokenBytes = 6;
const certificatesLater =
  "No certificates were created. When the settings are in place, run etcdctl certs init and etcdctl certs issue member";

const noRetention =
  "the history grows until it reaches the quota: set ETCD_AUTO_COMPACTION_RETENTION=24h on all members, unless a client compacts it, as Kubernetes does";

const backupsNeedPassword = "backups need ETCDCTL_USER=root and ETCDCTL_PASSWORD in backup.conf, on every member";

interface Setup {
  readonly plan: Plan;
  readonly isInteractive: boolean;
  readonly startsBackups: boolean;
  /** The certificate of a joining member. */
  readonly secured: TlsSetup | undefined;
  /** The cluster of a joining member, before this command has changed it. */
  readonly found: Joined | undefined;
  /** Whether the member still has to be added to that cluster. */
  readonly isAdding: boolean;
  /** Adds the member, unless that is not needed or this is a dry run. */
  join(): Promise<Joined | undefined>;
}

export async function initSettings(invocation: CliInvocation): Promise<void> {
  const { format } = prepare(invocation);
  if (format !== "simple" && format !== "json") throw unsupported(format);
  const setup = await readSetup(invocation);
  await (invocation.flags.text("file") === "-" ? printSettings : writeSettings)(invocation, setup);
}

async function readSetup(invocation: CliInvocation): Promise<Setup> {
  const { args, flags, io } = invocation;
  const operands = parseSettingOperands(args);
  const isInteractive = !isPlanned(flags);
  if (isInteractive) {
    if (!io.stdin.isTerminal) {
      throw badArguments("without a terminal one of --single, --cluster, --join and --proxy is needed");
    }
    await promptForPlan(io, flags);
  }
  const makeToken = () => `etcd-${randomBytes(tokenBytes).toString("hex")}`;
  if (!flags.isGiven("tls") && (await needsTls(readPlan(flags, makeToken), flags))) flags.set("tls", "true");
  const flagged = readPlan(flags, makeToken);
  checkAuthFlag(flags, flagged);
  const asked = await withRenewal({ ...flagged, givenSettings: operands }, readCertPaths(flags));
  const isWanted = flags.isGiven("recommended") ? flags.bool("recommended") : undefined;
  const old = flags.text("file") === "-" ? undefined : await MachineConfig.read(flags.text("file"));
  const { settings, startsBackups } = await recommend(asked, { isWanted, old });
  const plan = { ...asked, givenSettings: { ...Object.fromEntries(settings), ...operands } };
  const common = { plan, isInteractive, startsBackups };
  if (plan.kind !== "join") {
    return { ...common, secured: undefined, found: undefined, isAdding: false, join: async () => undefined };
  }
  const secured = await useMemberCertificate(flags, plan);
  if (!flags.isGiven("endpoints")) throw badArguments("--join needs --endpoints: a client address of a running member");
  const connect = await readConnectOptions(invocation);
  const found = await joinCluster(connect, { ...plan, add: false });
  const isAdding = plan.add && found.memberId === undefined;
  const join = async () => (isAdding && !flags.bool("dry-run") ? joinCluster(connect, plan) : found);
  const inherits = isWanted !== false && old?.isSetUp !== true;
  const retention = inherits ? await fetchRetention(connect, Object.keys(operands)) : {};
  const givenSettings = { ...retention, ...plan.givenSettings };
  return { ...common, plan: { ...plan, givenSettings }, secured, found, isAdding, join };
}

async function printSettings(invocation: CliInvocation, { plan, isAdding, join }: Setup): Promise<void> {
  const { finish, isJson, reporter } = openOutcome(invocation);
  const settings = renderConf(plan, { joined: await join(), now: invocation.io.date() });
  if (!isJson) invocation.io.stdout.write(settings);
  if (needsNewCertificates(plan)) reporter.warn(certificatesLater);
  finish(isAdding, { settings });
}

async function writeSettings(invocation: CliInvocation, setup: Setup): Promise<void> {
  const { flags, io } = invocation;
  const { plan, isAdding } = setup;
  const { finish, isDryRun, reporter } = openOutcome(invocation);
  const [file, otherHostsDirectory] = [flags.text("file"), flags.text("other-hosts")];
  const old = await MachineConfig.read(file);
  const what = `${kindDescriptions[plan.kind]}, ${plan.name}`;
  const comparison = { existing: old.values, joined: setup.found, otherHostsDirectory };
  const isWritten = await isInstalled(plan, {
    ...comparison,
    isExact: flags.bool("force"),
    isTokenGenerated: flags.text("token") === "",
  });
  if (isAdding && isDryRun) reporter.info(`Would add ${plan.name} as a member`);
  const endpoints = flags.list("endpoints").join(",");
  const listNext = (written: Pick<Parameters<typeof nextSteps>[0], "memberId" | "otherFiles" | "secured">): string[] =>
    flags.bool("auth")
      ? []
      : nextSteps({ ...written, plan, file, endpoints, isRecommended: flags.bool("recommended") });
  const replacement = isWritten ? undefined : await planReplacement(invocation, setup, old);
  const services = await planServices(invocation, { ...setup, isWritten });
  const steps = services.map(({ text }) => text);
  const runServices = async (): Promise<void> => {
    if (isDryRun) for (const text of steps) reporter.info(`Would ${text}`);
    else if (flags.bool("auth") && steps.length > 0)
      await runTask({ title: what, notes: [], steps: services }, reporter);
    else {
      for (const step of services) await step.run(reporter);
      if (steps.length > 0) reporter.info("Enabled the daily backup");
    }
  };
  if (replacement === undefined) {
    const changed = isAdding || steps.length > 0;
    const memberId = (await setup.join())?.memberId;
    if (isAdding && !isDryRun) reporter.info(`Added ${plan.name} as a member`);
    reporter.info(`${changed ? "" : "Nothing to do: "}${file} already has the settings of ${what}`);
    await runServices();
    // The steps of a joining member depend on the cluster, which may have added it since the first run.
    const next = plan.kind === "join" ? listNext({ memberId, otherFiles: new Map(), secured: setup.secured }) : [];
    for (const line of formatNext(next)) reporter.info(line);
    return finish(changed, { file, notes: [], next });
  }
  const { config, notes } = replacement;
  const origins = (await config.resolve()).resolution?.provenance;
  const isUncompacted = plan.kind !== "proxy" && /^0?$/.test(origins?.autoCompactionRetention.given ?? "");
  const lacksLogin = flags.bool("auth") && plan.certificates === undefined;
  const advice = [...(isUncompacted ? [noRetention] : []), ...(lacksLogin ? [backupsNeedPassword] : [])];
  const noteLines = [...notes, ...advice].map((note) => `Note: ${note}`);
  if (isDryRun) {
    for (const line of [`Would write ${file}: ${what}`, ...noteLines]) reporter.info(line);
    await runServices();
    return finish(true, { file, notes, next: [] });
  }
  const installed = await installConf(plan, {
    ...readCertPaths(flags),
    config,
    otherHostsDirectory,
    skipCheck: flags.bool("skip-check"),
    env: io.env,
    reporter,
    now: () => io.date(),
  });
  const { kept, otherFiles, secured = setup.secured, serviceFindings } = installed;
  reporter.info(`Wrote ${file}: ${what}`);
  if (kept !== undefined) reporter.info(`The old file is kept as ${kept}`);
  if (secured?.caNote !== undefined) reporter.info(secured.caNote);
  for (const line of [...noteLines, ...serviceFindings]) reporter.info(line);
  await runServices();
  // The member is added last, because a voter that cannot start may cost the cluster its quorum.
  const memberId = (await setup.join())?.memberId;
  const next = listNext({ memberId, otherFiles, secured });
  for (const line of formatNext(next)) reporter.info(line);
  finish(true, { file, notes, next });
}

/** @returns the new settings, and notes about those that are lost */
async function planReplacement(invocation: CliInvocation, setup: Setup, old: MachineConfig) {
  const conf = renderConf(setup.plan, { joined: setup.found, now: invocation.io.date() });
  const config = await old.replace(conf);
  if (old.isSetUp) await checkMayReplace(invocation, setup);
  return { config, notes: describeLostSettings(old.values, parseConf(Buffer.from(conf))) };
}

function formatNext(steps: readonly string[]): string[] {
  return steps.length === 0 ? [] : ["Next:", ...steps.map((step) => `  ${step}`)];
}

/** @throws {CliError} if the edited file must not be replaced */
async function checkMayReplace({ flags, io }: CliInvocation, { isInteractive }: Setup): Promise<void> {
  if (flags.bool("force")) return;
  const edited = `${flags.text("file")} has been changed since it was installed`;
  const text = `${edited}. Replace it, keeping the old one?`;
  if (isInteractive && (await promptYesNo(io, { text }))) return;
  const advice = "--force replaces it and keeps a copy, --file writes another file, and --file - prints the settings";
  throw new CliError(exitCodes.error, `${edited}, and is left as it is: ${advice}`);
}
