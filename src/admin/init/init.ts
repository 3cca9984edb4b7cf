import { randomBytes } from "node:crypto";
import { prepare } from "../../bin/etcdctl/connection.ts";
import type { Output } from "../../bin/etcdctl/print.ts";
import { badArguments, CliError, type CliInvocation, exitCodes, unsupported } from "../../platform/cli/index.ts";
import { checkConf } from "../check-conf.ts";
import { serviceOf } from "../service.ts";
import { checkStaged, existingConf, fillConf, quotedValue, StagedConf, troubles, writeOther } from "./conf-file.ts";
import { joinCluster } from "./join-cluster.ts";
import {
  ask,
  askPlan,
  type ClusterPlan,
  type ConfValues,
  clusterSettings,
  isPlanned,
  joinSettings,
  oneOf,
  type Plan,
  proxySettings,
  readPlan,
  serviceFile,
  singleSettings,
  url,
} from "./plan.ts";
import { isSecure, type Secured, secureJoining, secureNewCluster } from "./secure-cluster.ts";

const tokenBytes = 6;
const certificatesLater =
  "No certificates were created. When the settings are in place, run etcdctl certs init and etcdctl certs issue member\n";
const kindWords = { single: "a member alone", cluster: "a new cluster", join: "a joining member", proxy: "a proxy" };

export async function init(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  if (args.length > 0) throw badArguments("init command accepts no arguments");
  const output = prepare(invocation);
  const { format, text } = output;
  if (format !== "simple") throw unsupported(format);
  const isAsked = !isPlanned(flags);
  if (isAsked) {
    if (!io.stdin.isTerminal) {
      throw badArguments("without a terminal one of --single, --cluster, --join and --proxy is needed");
    }
    await askPlan(io, flags);
  }
  const plan = readPlan(flags, () => `etcd-${randomBytes(tokenBytes).toString("hex")}`);
  const file = flags.text("file");
  const isReplacing = file !== "-" && (await mayReplace(invocation, { file, isAsked }));
  const joining = plan.kind === "join" ? await secureJoining(invocation, plan) : undefined;
  const { settings, memberId } = await settingsFor(invocation, plan, output);
  const conf = fillConf(settings, titleOf(plan, io.date()));
  if (file === "-") {
    io.stdout.write(conf);
    if (isSecure(plan) && plan.kind !== "join") io.stderr.write(certificatesLater);
    return;
  }
  const staged = await StagedConf.write(file, conf);
  let otherFiles: ReadonlyMap<string, string>;
  let secured = joining;
  const told = new Set<string>();
  try {
    if (isSecure(plan) && plan.kind !== "join") {
      const otherConfs = flags.text("other-hosts") === "" ? confsOfOthers(plan, io.date()) : none;
      secured = await secureNewCluster(invocation, { file, staged, otherConfs });
    }
    if (!flags.bool("skip-check")) await checkStaged(invocation, { staged, file, told });
    otherFiles = await writeOtherFiles(plan, invocation);
  } catch (error) {
    await staged.discard();
    throw error;
  }
  const kept = await staged.putInPlace(isReplacing, io.date());
  text.line(`Wrote ${file}: ${kindWords[plan.kind]}, ${plan.name}`);
  if (kept !== undefined) text.line(`The old file is kept as ${kept}`);
  if (secured?.caPath !== undefined) {
    text.line(`The authority for certificates is ${secured.caPath}: keep it secret, and back it up`);
  }
  const isService = file === serviceFile;
  if (isService && !flags.bool("skip-check")) {
    // The service may have further settings in /etc/default/etcd.
    for (const line of troubles(await checkConf([], io))) {
      if (!told.has(line)) text.line(line);
    }
  }
  const endpoints = flags.list("endpoints").join(",");
  text.line("Next:");
  const written = { plan, file, memberId, otherFiles, endpoints, secured };
  for (const step of nextSteps(written)) {
    text.line(`  ${step}`);
  }
  text.flush();
}

/** Whether there is an old file to keep. @throws {CliError} if it must not be replaced */
async function mayReplace(
  { flags, io }: CliInvocation,
  { file, isAsked }: { readonly file: string; readonly isAsked: boolean },
): Promise<boolean> {
  const { kind } = await existingConf(file);
  if (kind !== "changed") return false;
  if (flags.bool("force")) return true;
  if (isAsked) {
    const question = `${file} has been changed since it was installed. Replace it, keeping the old one? yes or no`;
    const response = await ask(io, { text: question, check: oneOf("yes", "no") });
    if (response === "yes") return true;
  }
  const advice = "--force replaces it and keeps the old one, --file names another, --file - prints";
  throw new CliError(
    exitCodes.error,
    `${file} has been changed since it was installed, and is left as it is: ${advice}`,
  );
}

async function settingsFor(
  invocation: CliInvocation,
  plan: Plan,
  output: Output,
): Promise<{ readonly settings: ConfValues; readonly memberId: string | undefined }> {
  switch (plan.kind) {
    case "single":
      return { settings: singleSettings(plan), memberId: undefined };
    case "proxy":
      return { settings: proxySettings(plan), memberId: undefined };
    case "cluster": {
      const own = plan.hosts.find(({ name }) => name === plan.name)!;
      return { settings: clusterSettings(plan, own), memberId: undefined };
    }
    case "join": {
      if (!invocation.flags.isGiven("endpoints")) {
        throw badArguments("--join needs --endpoints: a client address of a running member");
      }
      const { initialCluster, memberId } = await joinCluster(invocation, plan, output);
      return { settings: joinSettings(plan, initialCluster), memberId };
    }
  }
}

function titleOf({ kind, name }: Plan, now: Date): string {
  return `Written by etcdctl init on ${now.toISOString().slice(0, 10)}: ${kindWords[kind]}, ${name}.`;
}

async function writeOtherFiles(plan: Plan, { flags, io }: CliInvocation): Promise<ReadonlyMap<string, string>> {
  const written = new Map<string, string>();
  const directory = flags.text("other-hosts");
  if (directory === "") return written;
  for (const [name, conf] of confsOfOthers(plan, io.date())) {
    written.set(name, await writeOther(directory, name, conf));
  }
  return written;
}

const none: ReadonlyMap<string, string> = new Map();

function confsOfOthers(plan: Plan, now: Date): ReadonlyMap<string, string> {
  if (plan.kind !== "cluster") return none;
  const others = plan.hosts.filter(({ name }) => name !== plan.name);
  return new Map(
    others.map((host) => {
      const title = titleOf({ ...plan, name: host.name }, now);
      return [host.name, fillConf(clusterSettings(plan, host), title)];
    }),
  );
}

// The next steps after the file is written. Pure functions.

interface Written {
  readonly plan: Plan;
  readonly file: string;
  /** Id of a joining member; undefined until it is added to the cluster. */
  readonly memberId: string | undefined;
  /** Paths of the files for other machines, by name; empty if not requested. */
  readonly otherFiles: ReadonlyMap<string, string>;
  /** Endpoints of the cluster to join. */
  readonly endpoints: string;
  /** Undefined without TLS. */
  readonly secured: Secured | undefined;
}

function nextSteps(written: Written): string[] {
  const { plan, file, secured } = written;
  const login = secured === undefined ? [] : [`export ${secured.credentials}`];
  const start = startCommand(file);
  const see = (host: string) => `etcdctl --endpoints ${url(plan, { host, port: plan.ports.client })} endpoint health`;
  switch (plan.kind) {
    case "single":
    case "proxy":
      return [start, ...login, see(plan.address ?? "localhost")];
    case "cluster": {
      const own = plan.hosts.find(({ name }) => name === plan.name)!;
      return [
        ...otherHosts(plan, written),
        `${start}    (on every machine; it is ready when more than half of them run)`,
        ...login,
        `${see(own.address)} --cluster`,
      ];
    }
    case "join": {
      const learner = plan.learner ? " --learner" : "";
      const at = `etcdctl --endpoints ${written.endpoints}`;
      const peer = url(plan, { host: plan.address, port: plan.ports.peer });
      return [
        ...login,
        ...(written.memberId === undefined ? [`${at} member add ${plan.name} --peer-urls ${peer}${learner}`] : []),
        start,
        ...(plan.learner ? [`${at} member promote ${written.memberId ?? "<its id>"}    (when it has caught up)`] : []),
        see(plan.address),
      ];
    }
  }
}

export function startCommand(file: string): string {
  const unit = serviceOf(file);
  return unit === undefined ? `etcd --config-file ${file}` : `systemctl enable --now ${unit}`;
}

function otherHosts(plan: ClusterPlan, { otherFiles, secured }: Written): string[] {
  const others = plan.hosts.filter(({ name }) => name !== plan.name);
  return others.flatMap((host) => {
    const path = otherFiles.get(host.name);
    const copying = secured?.copyCommands.get(host.name);
    if (path !== undefined) {
      const put = `put ${path} on ${host.name} (${host.address}) as its settings file`;
      return copying === undefined ? [put] : [put, copying];
    }
    if (copying !== undefined) return [copying];
    const list = plan.hosts.map(({ name, address }) => `${name}=${address}`).join(",");
    const ports = `${plan.ports.client === 2379 ? "" : ` --client-port ${plan.ports.client}`}${
      plan.ports.peer === 2380 ? "" : ` --peer-port ${plan.ports.peer}`
    }`;
    const command = `etcdctl init --cluster ${list} --name ${host.name} --token ${plan.token} --data-dir ${plan.dataDir}${ports}`;
    return [`on ${host.name} (${host.address}): ${command}`, "or set there:", ...linesOf(plan, host)].join("\n      ");
  });
}

function linesOf(plan: ClusterPlan, host: ClusterPlan["hosts"][number]): string[] {
  return [...clusterSettings(plan, host)].map(([variable, value]) => `${variable}=${quotedValue(value)}`);
}
