// The subcommands of `etcdctl certs`. They read flags and print results, and admin/certs does the work.

import type { HolderRequest } from "../../admin/certs/ensure-certificate.ts";
import { normalizeHost } from "../../admin/certs/host-names.ts";
import { tlsSettings, withLoopbackHosts } from "../../admin/certs/host-settings.ts";
import { CertManager } from "../../admin/certs/manager.ts";
import { describeCaPlace } from "../../admin/certs/paths.ts";
import { type CertificateInfo, inspectCertificates } from "../../admin/certs/show.ts";
import type { Reporter } from "../../admin/reporter.ts";
import { MachineConfig } from "../../admin/settings/machine-config.ts";
import { formatHostPort, parseDialAddress } from "../../platform/address/index.ts";
import { formatFinding, shellQuote } from "../../platform/base/index.ts";
import {
  badArguments,
  type CliInvocation,
  exitCodes,
  type FlagValues,
  openOutcome,
  QuietExit,
  unsupported,
} from "../../platform/cli/index.ts";
import { readCertPaths } from "./cert-paths.ts";
import { prepare } from "./connection.ts";

const silent: Reporter = { info() {}, warn() {} };

/** Opens the CA, runs `work`, and prints the next steps: the files to copy, then those that `work` returns. */
async function withManager(
  invocation: CliInvocation,
  work: (manager: CertManager, reporter: Reporter) => Promise<readonly string[]>,
  { mayCreate = false }: { readonly mayCreate?: boolean } = {},
): Promise<void> {
  const { format } = prepare(invocation);
  if (format !== "simple" && format !== "json") throw unsupported(format);
  const { flags, io } = invocation;
  const { finish, isDryRun, reporter } = openOutcome(invocation);
  const writeLog = { isDryRun, paths: new Set<string>() };
  const options = { ...readCertPaths(flags), now: io.date(), mayCreate };
  if (!isDryRun) {
    // A silent dry run comes first, so that a command that refuses its last operand has changed nothing.
    const trial = { ...options, writeLog: { isDryRun: true, paths: new Set<string>() }, reporter: silent };
    await work(await CertManager.open(trial), silent);
  }
  const manager = await CertManager.open({ ...options, writeLog, reporter });
  try {
    if (isDryRun) reporter.info("This is a dry run, which changes nothing. A real run would report:");
    const last = await work(manager, reporter);
    if (!isDryRun) await manager.share();
    const next = [...manager.pendingCopies(), ...last];
    if (next.length > 0) reporter.info("Next:");
    for (const step of next) reporter.info(`  ${step}`);
    finish(writeLog.paths.size > 0, { written: [...writeLog.paths], next });
  } finally {
    manager.close();
  }
}

/** Like `withManager`, after checking that the running cluster accepts certificates of the CA. */
function withTrustedCa(invocation: CliInvocation, work: (manager: CertManager) => Promise<readonly string[]>) {
  const { flags } = invocation;
  return withManager(invocation, async (manager) => {
    if (!flags.bool("force")) await manager.checkTrusted(findGivenEndpoints(flags));
    return work(manager);
  });
}

function findGivenEndpoints(flags: FlagValues): readonly string[] | undefined {
  return flags.isGiven("endpoints") ? flags.list("endpoints") : undefined;
}

/** The prefix of a suggested follow-up command that uses the same files. */
function commandPrefix(flags: FlagValues): string {
  const given = ["file", "ca-dir"].filter((flag) => flags.isGiven(flag));
  return ["etcdctl certs", ...given.map((flag) => `--${flag} ${shellQuote(flags.text(flag))}`)].join(" ");
}

export async function initCa(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  if (args.length > 0) throw badArguments("certs init command accepts no arguments");
  const run = async ({ ca: { certificate, isNew, path, place } }: CertManager, reporter: Reporter) => {
    const name = certificate.subject.slice("CN=".length);
    const expiry = certificate.validToDate.toISOString().slice(0, 10);
    reporter.info(`${isNew ? "Created" : "Found"} the CA "${name}": ${path}, valid until ${expiry}`);
    reporter.info(`Anyone with this file can issue certificates: ${describeCaPlace(place)}`);
    return [`${commandPrefix(flags)} issue member`, `${commandPrefix(flags)} issue client NAME`];
  };
  await withManager(invocation, run, { mayCreate: true });
}

export async function issueMembers(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  const given = args.map(parseMember);
  await withTrustedCa(invocation, async (manager) => {
    const { host } = manager;
    const members = given.length > 0 ? given : await manager.listMembers();
    if (members === undefined) {
      const advice = "create it with etcdctl init, or list the members: m1=10.0.0.1 m2=10.0.0.2";
      throw badArguments(`${flags.text("file")} configures no member: ${advice}`);
    }
    for (const { name, hosts } of members) {
      await manager.issue({ name, kind: "member", hosts, days: flags.number("days") });
    }
    const isUsed = host === undefined || host.isSecure || !members.some((m) => m.name === host.name);
    if (isUsed) return [];
    const lines = tlsSettings(host.files, manager.ca.place.isShared).map(([variable, value]) => `${variable}=${value}`);
    const { path } = await MachineConfig.read(flags.text("file"));
    const where = `set these in ${path}, and use https:// in its URLs (for a running cluster, use etcdctl cluster enable-tls instead). Do the same on the other machines, with their own names:`;
    return [[where, ...lines].join("\n      ")];
  });
}

/** Parses a member with one or more hosts, such as `m4=10.0.0.4` or `m4=10.0.0.4,m4.example.com`. */
function parseMember(text: string): Pick<HolderRequest, "name" | "hosts"> {
  const [name = "", list = "", ...more] = text.split("=");
  const hosts = list.split(",").filter((host) => host !== "");
  if (name !== "" && hosts.length > 0 && more.length === 0) {
    return { name, hosts: withLoopbackHosts(hosts.map(normalizeHost)) };
  }
  throw badArguments(`members must be given as NAME=ADDRESS,...: ${JSON.stringify(text)}`);
}

export async function issueClients(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  if (args.length === 0) throw badArguments("certs issue client command needs names");
  await withTrustedCa(invocation, async (manager) => {
    for (const name of args) await manager.issue({ name, kind: "client", hosts: [], days: flags.number("days") });
    return [];
  });
}

export async function issuePrometheus(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  if (args.length > 0) throw badArguments("certs issue prometheus command accepts no arguments");
  await withTrustedCa(invocation, async (manager) => {
    await manager.issue({ name: "prometheus", kind: "client", hosts: [], days: flags.number("days") });
    const lines = [
      "add to prometheus.yml, with the paths where Prometheus can read the files:",
      "- job_name: etcd",
      "  scheme: https",
      "  tls_config: { ca_file: ca.crt, cert_file: prometheus.crt, key_file: prometheus.key }",
      `  static_configs: [{ targets: [${scrapeTargets(manager).join(", ")}] }]`,
    ];
    return [lines.join("\n      ")];
  });
}

function scrapeTargets({ host, ca }: CertManager): string[] {
  const port = parseDialAddress(host?.clientUrls[0] ?? "")?.port ?? 2379;
  const members = ca.holders.filter(({ kind }) => kind === "member");
  return members.map(({ hosts }) => `"${formatHostPort(hosts[0]!, port)}"`);
}

export async function renew(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  await withManager(invocation, async (manager) => {
    await manager.renew({ names: args, all: flags.bool("all"), days: flags.number("days") });
    return [];
  });
}

export async function revoke(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  const lost = flags.bool("lost");
  if (args.length === 0 && !lost) throw badArguments("certs revoke command needs names, machine IDs or --lost");
  await withManager(invocation, async (manager) => {
    await manager.revoke({ operands: args, lost, force: flags.bool("force") });
    return [];
  });
}

export async function rotateCa(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  if (args.length > 0) throw badArguments("certs rotate-ca command accepts no arguments");
  await withManager(invocation, async (manager) => {
    const endpoints = findGivenEndpoints(flags);
    const state = await manager.rotateCa({ days: flags.number("days"), force: flags.bool("force"), endpoints });
    if (state === "finished") return [];
    if (state === "replaced-expired") {
      return ["etcdctl endpoint health --cluster    # when the files are in place, and upstream members are restarted"];
    }
    const when = manager.pendingCopies().length === 0 ? "" : "    # when the files are in place everywhere";
    return [`${commandPrefix(flags)} rotate-ca${when}`];
  });
}

export async function show(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  if (args.length > 0) throw badArguments("certs show command accepts no arguments");
  const { format, text } = prepare(invocation);
  if (format !== "simple" && format !== "json") throw unsupported(format);
  const now = io.date();
  const paths = readCertPaths(flags);
  const { hasCa, certificates, machines, findings } = await inspectCertificates({ ...paths, now, env: io.env });
  if (format === "json") {
    const listed = certificates.map((one) => ({ ...one, daysLeft: daysLeft(one, now) }));
    text.line(JSON.stringify({ certificates: listed, machines, findings, changed: false }));
  } else {
    if (!hasCa) {
      const rest = certificates.length === 0 ? "and no certificate" : "only the certificate";
      text.line(`Found no CA in ${paths.caDirectory}, ${rest} of this machine`);
    }
    const width = Math.max(0, ...certificates.map(({ name }) => name.length));
    for (const one of certificates) text.line(`${one.name.padEnd(width)}  ${formatCertificate(one, now)}`);
    if (machines.length > 0) text.line("Machines:");
    const idWidth = Math.max(0, ...machines.map(({ id }) => id.length));
    for (const { id, kind, state, hosts } of machines) {
      const facts = [kind, ...(state === "unknown" ? [] : [state]), ...(hosts.length === 0 ? [] : [`at ${hosts[0]}`])];
      text.line(`  ${id.padEnd(idWidth)}  ${facts.join(", ")}`);
    }
    for (const finding of findings) text.line(formatFinding(finding));
  }
  text.flush();
  if (findings.some(({ severity }) => severity === "problem")) throw new QuietExit(exitCodes.error);
}

function formatCertificate(one: CertificateInfo, now: Date): string {
  const { kind, hosts, end, isRevoked, renewsItself } = one;
  const state = isRevoked ? "revoked" : `${daysLeft(one, now)} days left`;
  const names = hosts.length === 0 ? "" : `, for ${hosts.join(", ")}`;
  return `${kind.padEnd("authority".length)}  until ${end.toISOString().slice(0, 10)}, ${state}${renewsItself ? ", renews itself" : ""}${names}`;
}

function daysLeft({ end }: CertificateInfo, now: Date): number {
  return Math.floor((end.getTime() - now.getTime()) / (24 * 3_600_000));
}
