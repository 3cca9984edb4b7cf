// etcdctl init

import { randomBytes } from "node:crypto";
import { filesIn } from "../../../admin/certs/holder-files.ts";
import { certificateDirectory } from "../../../admin/certs/host-settings.ts";
import { ClusterAccess, type MemberReport } from "../../../admin/cluster/cluster-access.ts";
import { planFromFile } from "../../../admin/cluster/from-file.ts";
import { readJoinFile } from "../../../admin/cluster/join-file.ts";
import type { SetupOptions } from "../../../admin/cluster/options.ts";
import { planProxyFromFile } from "../../../admin/cluster/proxy-from-file.ts";
import { planReplacement } from "../../../admin/cluster/replace.ts";
import type { ConnectOptions } from "../../../admin/connection.ts";
import { UnstartableError } from "../../../admin/init/check-staged.ts";
import { existingConf } from "../../../admin/init/conf-file.ts";
import { installConf, kindDescriptions, needsNewCertificates, renderConf } from "../../../admin/init/init.ts";
import { joinCluster } from "../../../admin/init/join-cluster.ts";
import { nextSteps } from "../../../admin/init/next-steps.ts";
import type { JoinPlan } from "../../../admin/init/plan.ts";
import { type Secured, secureJoining, withRenewal } from "../../../admin/init/secure-cluster.ts";
import { isThisMachine } from "../../../platform/address/index.ts";
import {
  badArguments,
  CliError,
  type CliInvocation,
  exitCodes,
  type FlagValues,
  QuietExit,
  unsupported,
} from "../../../platform/cli/index.ts";
import { pathExists } from "../../../platform/host/index.ts";
import { createReporter } from "../admin-adapter.ts";
import { readCertPaths } from "../cert-paths.ts";
import { clientOptions, prepare, resolveEndpoints } from "../connection.ts";
import { oneOf, promptLine } from "../prompt.ts";
import { confirmAndRun, readTaskOptions } from "../run-task.ts";
import { isPlanned, readPlan } from "./plan-flags.ts";
import { promptForPlan } from "./plan-prompts.ts";

const tokenBytes = 6;
const certificatesLater =
  "No certificates were created. When the settings are in place, run etcdctl certs init and etcdctl certs issue member\n";

/** Without `--from` or `--replace`, it only writes settings. */
export async function init(invocation: CliInvocation): Promise<void> {
  const { flags } = invocation;
  try {
    if (flags.text("from") !== "") await initFromFile(invocation);
    else if (flags.text("replace") !== "") await initReplacement(invocation);
    else await initSettings(invocation);
  } catch (error) {
    throw error instanceof UnstartableError ? new QuietExit(exitCodes.error) : error;
  }
}

async function initSettings(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  if (args.length > 0) throw badArguments("init command accepts no arguments");
  const { format, text } = prepare(invocation);
  if (format !== "simple") throw unsupported(format);
  const isInteractive = !isPlanned(flags);
  if (isInteractive) {
    if (!io.stdin.isTerminal) {
      throw badArguments("without a terminal one of --single, --cluster, --join and --proxy is needed");
    }
    await promptForPlan(io, flags);
  }
  const makeToken = () => `etcd-${randomBytes(tokenBytes).toString("hex")}`;
  const plan = await withRenewal(readPlan(flags, makeToken), readCertPaths(flags));
  const file = flags.text("file");
  const keepsOld = file !== "-" && (await mayReplace(invocation, { file, isInteractive }));
  const joining = plan.kind === "join" ? await useMemberCertificate(flags, plan) : undefined;
  if (plan.kind === "join" && !flags.isGiven("endpoints")) {
    throw badArguments("--join needs --endpoints: a client address of a running member");
  }
  const joined = plan.kind === "join" ? await joinCluster(await readConnectOptions(invocation), plan) : undefined;
  const conf = renderConf(plan, { joined, now: io.date() });
  if (file === "-") {
    io.stdout.write(conf);
    if (needsNewCertificates(plan)) io.stderr.write(certificatesLater);
    return;
  }
  const {
    kept,
    otherFiles,
    secured = joining,
    serviceFindings,
  } = await installConf(plan, {
    ...readCertPaths(flags),
    conf,
    keepsOld,
    otherHostsDirectory: flags.text("other-hosts"),
    skipCheck: flags.bool("skip-check"),
    env: io.env,
    reporter: createReporter(io),
    now: () => io.date(),
  });
  text.line(`Wrote ${file}: ${kindDescriptions[plan.kind]}, ${plan.name}`);
  if (kept !== undefined) text.line(`The old file is kept as ${kept}`);
  if (secured?.caNote !== undefined) text.line(secured.caNote);
  for (const line of serviceFindings) text.line(line);
  const endpoints = flags.list("endpoints").join(",");
  text.line("Next:");
  for (const step of nextSteps({ plan, file, memberId: joined?.memberId, otherFiles, endpoints, secured })) {
    text.line(`  ${step}`);
  }
  text.flush();
}

/** Whether there is an old file to keep. @throws {CliError} if it must not be replaced */
async function mayReplace(
  { flags, io }: CliInvocation,
  { file, isInteractive }: { readonly file: string; readonly isInteractive: boolean },
): Promise<boolean> {
  const { kind } = await existingConf(file);
  if (kind !== "changed") return false;
  if (flags.bool("force")) return true;
  if (isInteractive) {
    const question = `${file} has been changed since it was installed. Replace it, keeping the old one? yes or no`;
    const response = await promptLine(io, { text: question, check: oneOf("yes", "no") });
    if (response === "yes") return true;
  }
  const advice = "--force replaces it and keeps a copy, --file writes another file, and --file - prints the settings";
  throw new CliError(
    exitCodes.error,
    `${file} has been changed since it was installed, and is left as it is: ${advice}`,
  );
}

async function initFromFile(invocation: CliInvocation): Promise<void> {
  prepare(invocation);
  const { flags } = invocation;
  const file = await readJoinFile(flags.text("from"));
  if (flags.text("file") === "-") throw badArguments("--from needs a settings file to write, not -");
  const dataDir = flags.isGiven("data-dir") ? flags.text("data-dir") : file.dataDir;
  const options = readSetupOptions(invocation);
  const placed = { ...file, dataDir };
  await confirmAndRun(
    invocation,
    await (placed.format === 2 ? planProxyFromFile(placed, options) : planFromFile(placed, options)),
  );
}

async function initReplacement(invocation: CliInvocation): Promise<void> {
  prepare(invocation);
  const { args, flags } = invocation;
  if (args.length > 0) throw badArguments("init command accepts no arguments");
  if (flags.text("file") === "-") throw badArguments("--replace needs a settings file to write, not -");
  const name = flags.text("replace");
  if (!flags.isGiven("tls") && flags.list("endpoints").every((url) => url.startsWith("https:"))) {
    if (await pathExists(filesIn(certificateDirectory(flags.text("file")), name).pairs[0]!.cert))
      flags.set("tls", "true");
  }
  if (flags.bool("tls")) {
    const certificates = certificateDirectory(flags.text("file"));
    await useMemberCertificate(flags, { name, address: flags.text("address") || "ADDRESS", certificates });
  }
  const access = new ClusterAccess(await readConnectOptions(invocation));
  const members = await access.members();
  const plan = readReplacementPlan(
    flags,
    members.find((member) => member.name === name),
  );
  await confirmAndRun(invocation, await planReplacement(access, { ...readSetupOptions(invocation), members, plan }));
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

/** Connects to the cluster with this machine's identity, unless `--cert` is given. */
async function useMemberCertificate(
  flags: FlagValues,
  plan: Parameters<typeof secureJoining>[0],
): Promise<Secured | undefined> {
  const secured = await secureJoining(plan);
  if (secured === undefined || flags.isGiven("cert")) return secured;
  const { caFile, certFile, keyFile } = secured.tls;
  for (const [flag, path] of Object.entries({ cacert: caFile, cert: certFile, key: keyFile })) {
    if (!flags.isGiven(flag)) flags.set(flag, path);
  }
  return secured;
}

async function readConnectOptions(invocation: CliInvocation): Promise<ConnectOptions> {
  return {
    clientOptions: await clientOptions(invocation, await resolveEndpoints(invocation)),
    options: { timeoutMs: invocation.flags.durationMs("command-timeout") },
  };
}

function readSetupOptions(invocation: CliInvocation): SetupOptions {
  const { flags } = invocation;
  return {
    ...readTaskOptions(invocation),
    ...readCertPaths(flags),
    force: flags.bool("force"),
    skipCheck: flags.bool("skip-check"),
    hasCertificates: flags.bool("tls"),
  };
}
