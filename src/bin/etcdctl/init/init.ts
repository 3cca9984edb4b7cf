import { isAbsolute } from "node:path";
import { defaultBackups, planBackupSetup } from "../../../admin/backup/cluster-backups.ts";
import { filesIn } from "../../../admin/certs/holder-files.ts";
import { certificateDirectory, readMemberSettings } from "../../../admin/certs/host-settings.ts";
import { ClusterAccess } from "../../../admin/cluster/cluster-access.ts";
import { prepareReplacement } from "../../../admin/cluster/commands.ts";
import { planFromFile } from "../../../admin/cluster/from-file.ts";
import { readJoinFile } from "../../../admin/cluster/join-file.ts";
import type { SetupOptions } from "../../../admin/cluster/options.ts";
import { planProxyFromFile } from "../../../admin/cluster/proxy-from-file.ts";
import { planSettingsFromFile } from "../../../admin/cluster/settings-from-file.ts";
import { planTlsFromFile } from "../../../admin/cluster/tls-from-file.ts";
import { fetchRetention } from "../../../admin/init/cluster-retention.ts";
import { parseSettingOperands } from "../../../admin/init/operator-settings.ts";
import type { JoinPlan } from "../../../admin/init/plan.ts";
import type { MemberReport } from "../../../admin/observe/member-report.ts";
import { MachineConfig } from "../../../admin/settings/machine-config.ts";
import { isThisMachine, parseDialAddress } from "../../../platform/address/index.ts";
import { badArguments, type CliInvocation, type FlagValues } from "../../../platform/cli/index.ts";
import type { Settings } from "../../../platform/config/index.ts";
import { pathExists } from "../../../platform/host/index.ts";
import { readCertPaths } from "../cert-paths.ts";
import { prepare } from "../connection.ts";
import { confirmAndRun, readTaskOptions } from "../run-task.ts";
import { readConnectOptions, useMemberCertificate } from "./connect.ts";
import { readPlan } from "./plan-flags.ts";
import { checkAuthFlag } from "./plan-services.ts";
import { initSettings } from "./write-settings.ts";

/** Runs `etcdctl init`. Only `--auth`, `--from` and `--replace` start the member. */
export async function init(invocation: CliInvocation): Promise<void> {
  const { flags } = invocation;
  if (flags.text("from") !== "" || flags.text("replace") !== "") checkAuthFlag(flags, undefined);
  if (flags.text("from") !== "") await initFromFile(invocation);
  else if (flags.text("replace") !== "") await initReplacement(invocation);
  else await initSettings(invocation);
}

async function initFromFile(invocation: CliInvocation): Promise<void> {
  prepare(invocation);
  const { flags } = invocation;
  const file = await readJoinFile(flags.text("from"));
  if (file.isTrial && !flags.bool("dry-run")) throw badArguments("this join file is only for --dry-run");
  if (flags.text("file") === "-") throw badArguments("--from needs a settings file to write, not -");
  const options = readSetupOptions(invocation, file.format === 2 && file.isRecommended === true);
  const allowsPlain = flags.isGiven("tls") && !flags.bool("tls");
  if (file.format === 3) return confirmAndRun(invocation, () => planTlsFromFile(file, { ...options, allowsPlain }));
  if (file.format === 4) return confirmAndRun(invocation, () => planSettingsFromFile(file, options));
  const own = await findOwnSettings(flags, file.name);
  const dataDir = flags.isGiven("data-dir") ? flags.text("data-dir") : (own?.dataDir ?? file.dataDir);
  const placed = { ...file, dataDir };
  await confirmAndRun(invocation, () =>
    placed.format === 2 ? planProxyFromFile(placed, options) : planFromFile(placed, options),
  );
}

async function initReplacement(invocation: CliInvocation): Promise<void> {
  prepare(invocation);
  const { flags } = invocation;
  if (flags.text("file") === "-") throw badArguments("--replace needs a settings file to write, not -");
  const name = flags.text("replace");
  const own = await findOwnSettings(flags, name);
  const findPort = (urls: readonly { readonly href: string }[] = []) =>
    parseDialAddress(urls[0]?.href ?? "")?.port.toString();
  const ports = {
    "client-port": findPort(own?.advertiseClientUrls),
    "peer-port": findPort(own?.initialAdvertisePeerUrls),
  };
  for (const [flag, value] of Object.entries({ ...ports, "data-dir": own?.dataDir })) {
    if (value && !flags.isGiven(flag)) flags.set(flag, value);
  }
  if (!flags.isGiven("tls") && flags.list("endpoints").every((url) => url.startsWith("https:"))) {
    if (await pathExists(filesIn(certificateDirectory(flags.text("file")), name).pairs[0]!.cert))
      flags.set("tls", "true");
  }
  if (flags.bool("tls")) {
    const certificates = certificateDirectory(flags.text("file"));
    await useMemberCertificate(flags, { name, address: flags.text("address") || "ADDRESS", certificates });
  }
  const connect = await readConnectOptions(invocation);
  const access = new ClusterAccess(connect);
  const options = readSetupOptions(invocation);
  // A machine that has the member's settings keeps them.
  const inherits = flags.bool("recommended") && own === undefined;
  const inherited = inherits ? await fetchRetention(connect, Object.keys(options.givenSettings)) : {};
  const readPlan = (former: MemberReport | undefined) => ({ ...readReplacementPlan(flags, former), inherited });
  await confirmAndRun(invocation, async () => {
    const task = await prepareReplacement(access, { ...options, name, readPlan });
    // A member that is replaced already keeps what it has, since scripts repeat the command.
    if (task.steps.length === 0 || !flags.bool("recommended")) return task;
    return { ...task, steps: [...task.steps, ...(await planBackupSetup(defaultBackups, options))] };
  });
}

/** Returns this machine's existing settings for that member, so that it keeps its data directory by default. */
async function findOwnSettings(flags: FlagValues, name: string): Promise<Settings | undefined> {
  const config = await MachineConfig.read(flags.text("file"));
  if (!config.isSetUp) return undefined;
  const settings = await readMemberSettings(config).catch(() => undefined);
  return settings?.name === name && isAbsolute(settings.dataDir) ? settings : undefined;
}

/** The address defaults to that of the dead member, if this machine has it. @throws {CliError} */
function readReplacementPlan(flags: FlagValues, former: MemberReport | undefined): JoinPlan {
  flags.set("join", "true");
  flags.set("learner", "true");
  flags.set("name", flags.text("replace"));
  if (flags.text("address") === "") {
    if (former === undefined || !isThisMachine(former.host)) {
      throw badArguments("--address is needed: the address at which other members reach this machine");
    }
    flags.set("address", former.host);
  }
  return readPlan(flags, () => "") as JoinPlan;
}

function readSetupOptions(invocation: CliInvocation, isRecommended = false): SetupOptions {
  const { flags } = invocation;
  return {
    ...readTaskOptions(invocation),
    ...readCertPaths(flags),
    givenSettings: parseSettingOperands(invocation.args),
    isRecommended: flags.isGiven("recommended") ? flags.bool("recommended") : isRecommended,
    force: flags.bool("force"),
    skipCheck: flags.bool("skip-check"),
  };
}
