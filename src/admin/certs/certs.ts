import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { prepare } from "../../bin/etcdctl/connection.ts";
import type { Output } from "../../bin/etcdctl/print.ts";
import { type ClientOptions, LightClient } from "../../client/light/index.ts";
import { badArguments, CliError, type CliInvocation, exitCodes, unsupported } from "../../platform/cli/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { fetchPage } from "../fetch-page.ts";
import { Ca, type HolderRequest, type Issued } from "./ca.ts";
import { Deliveries, isDue, type Outcome, provide } from "./deliveries.ts";
import { type HostSettings, readHostSettings, tlsSettings, withOwnHosts } from "./host-settings.ts";

interface Work {
  readonly invocation: CliInvocation;
  readonly output: Output;
  readonly ca: Ca;
  readonly deliveries: Deliveries;
  readonly host: HostSettings | undefined;
  readonly now: Date;
}

/** By default next to the settings file. */
export function caDirectory({ flags }: Pick<CliInvocation, "flags">): string {
  return resolve(flags.text("ca-dir") || join(dirname(flags.text("file")), "ca"));
}

/** The prefix of a suggested follow-up command that uses the same files. */
function again({ flags }: CliInvocation): string {
  const given = ["file", "ca-dir"].filter((flag) => flags.isGiven(flag));
  return ["etcdctl certs", ...given.map((flag) => `--${flag} ${flags.text(flag)}`)].join(" ");
}

/** Opens the authority, runs the work, and prints the next steps. */
async function withCa(
  invocation: CliInvocation,
  work: (work: Work) => Promise<readonly string[]>,
  { mayMake = false }: { readonly mayMake?: boolean } = {},
): Promise<void> {
  const output = prepare(invocation);
  const { format, text } = output;
  if (format !== "simple") throw unsupported(format);
  const { flags, io } = invocation;
  const now = io.date();
  const host = await readHostSettings(flags.text("file"));
  const ca = await Ca.open(caDirectory(invocation), { now, mayMake });
  try {
    const deliveries = await Deliveries.begin(ca, flags.text("file"), host);
    const facts = { invocation, output, ca, deliveries, host, now };
    const last = await work(facts);
    const steps = [...deliveries.steps(), ...last];
    if (steps.length > 0) text.line("Next:");
    for (const step of steps) text.line(`  ${step}`);
    text.flush();
  } finally {
    ca.close();
  }
}

export async function makeCa(invocation: CliInvocation): Promise<void> {
  const { args } = invocation;
  if (args.length > 0) throw badArguments("certs init command accepts no arguments");
  const run = async ({ ca, output: { text } }: Work) => {
    const { certificate, isNew, path } = ca;
    const name = certificate.subject.slice("CN=".length);
    const end = certificate.validToDate.toISOString().slice(0, 10);
    const action = isNew ? "Created" : "Found";
    text.line(`${action} the certificate authority "${name}": ${path}, valid until ${end}`);
    text.line("Whoever has this file can issue certificates: keep it secret, and back it up");
    return [`${again(invocation)} issue member`, `${again(invocation)} issue client NAME`];
  };
  await withCa(invocation, run, { mayMake: true });
}

export async function issueMembers(invocation: CliInvocation): Promise<void> {
  await withCa(invocation, async (work) => {
    const { host } = work;
    const members = invocation.args.length > 0 ? invocation.args.map(givenMember) : host?.members;
    if (members === undefined) {
      const advice = "create it with etcdctl init, or list the members: m1=10.0.0.1 m2=10.0.0.2";
      throw badArguments(`there is no ${invocation.flags.text("file")}: ${advice}`);
    }
    for (const { name, hosts } of members) {
      await issue(work, { name: checkedName(name), kind: "member", hosts });
    }
    const isUsed = host === undefined || host.isSecure || !members.some((m) => m.name === host.name);
    if (isUsed) return [];
    const lines = tlsSettings(host.files).map(([variable, value]) => `${variable}=${value}`);
    const where = `set in ${invocation.flags.text("file")}, with https:// in its URLs (tls.md explains how to change a running cluster). On other machines, with their own names:`;
    return [[where, ...lines].join("\n      ")];
  });
}

/** `m4=10.0.0.4`, or with all its names: `m4=10.0.0.4,m4.example.com` */
function givenMember(text: string): Pick<HolderRequest, "name" | "hosts"> {
  const [name = "", list = "", ...more] = text.split("=");
  const hosts = list.split(",").filter((host) => host !== "");
  if (name !== "" && hosts.length > 0 && more.length === 0) {
    return { name, hosts: withOwnHosts(hosts) };
  }
  throw badArguments(`members must be given as NAME=ADDRESS,...: ${JSON.stringify(text)}`);
}

export async function issueClients(invocation: CliInvocation): Promise<void> {
  const { args } = invocation;
  if (args.length === 0) throw badArguments("certs issue client command needs names");
  await withCa(invocation, async (work) => {
    for (const name of args) await issue(work, { name: checkedName(name), kind: "client" });
    return [];
  });
}

const prometheus = { name: "prometheus", kind: "client" } as const;

export async function issuePrometheus(invocation: CliInvocation): Promise<void> {
  if (invocation.args.length > 0) {
    throw badArguments("certs issue prometheus command accepts no arguments");
  }
  await withCa(invocation, async (work) => {
    await issue(work, prometheus);
    const lines = [
      "add to prometheus.yml, with the paths where Prometheus can read the files:",
      "- job_name: etcd",
      "  scheme: https",
      "  tls_config: { ca_file: ca.crt, cert_file: prometheus.crt, key_file: prometheus.key }",
      `  static_configs: [{ targets: [${targetsOf(work).join(", ")}] }]`,
    ];
    return [lines.join("\n      ")];
  });
}

function targetsOf({ host, ca }: Work): string[] {
  const port = new URL(host?.clientUrls[0] ?? "https://localhost:2379").port;
  const members = ca.holders.filter(({ kind }) => kind === "member");
  return members.map(({ hosts }) => `"${hosts[0]!.includes(":") ? `[${hosts[0]}]` : hosts[0]}:${port}"`);
}

async function issue(
  work: Work,
  holder: Pick<HolderRequest, "name" | "kind"> & { readonly hosts?: readonly string[] },
  isForced = false,
): Promise<void> {
  const { ca, invocation } = work;
  const other = ca.holders.find(({ name }) => name === holder.name);
  if (other !== undefined && other.kind !== holder.kind) {
    throw badArguments(`${holder.name} is a ${other.kind} already: want another name`);
  }
  const days = invocation.flags.number("days");
  if (days < 1) throw badArguments(`--days must be at least 1: ${days}`);
  const request = { hosts: [], ...holder, days };
  tell(work, await provide(request, { ...work, isForced }));
}

function tell({ output: { text } }: Work, { text: line, written }: Outcome): void {
  text.line(line);
  for (const path of written) text.line(`  wrote ${path}`);
}

const namePattern = /^[A-Za-z0-9][A-Za-z0-9._@-]*$/;

/** The name is also used as a file name. */
function checkedName(name: string): string {
  if (namePattern.test(name)) return name;
  const allowed = "letters, digits, dots, dashes, underscores and @";
  throw badArguments(`a name must be of ${allowed}: ${JSON.stringify(name)}`);
}

export async function renew(invocation: CliInvocation): Promise<void> {
  await withCa(invocation, async (work) => {
    const { args, flags } = invocation;
    const { ca, now, output } = work;
    const all = ca.holders;
    const chosen =
      args.length > 0
        ? args.map((name) => holderNamed(ca, name))
        : all.filter((holder) => flags.bool("all") || isDue(holder, now));
    if (chosen.length === 0) {
      output.text.line(`No certificate needs renewal: all ${all.length} have more than a third of their lifetime left`);
    }
    for (const holder of chosen) await renewOne(work, holder);
    return [];
  });
}

/** Renews a certificate, adding host names configured since it was issued. */
async function renewOne(work: Work, holder: Issued): Promise<void> {
  const { deliveries, host } = work;
  const hosts = deliveries.isHere(holder) ? [...new Set([...host!.hosts, ...holder.hosts])] : holder.hosts;
  await issue(work, { name: holder.name, kind: holder.kind, hosts }, true);
}

function holderNamed(ca: Ca, name: string): Issued {
  const holder = ca.holders.find((one) => one.name === name);
  if (holder !== undefined) return holder;
  const names = ca.holders.map((one) => one.name).join(", ") || "nobody";
  throw badArguments(`${name} has no valid certificate. Valid are those of ${names}`);
}

export async function revoke(invocation: CliInvocation): Promise<void> {
  const { args } = invocation;
  if (args.length === 0) throw badArguments("certs revoke command needs names");
  await withCa(invocation, async (work) => {
    const { ca, output } = work;
    for (const name of args) {
      const isKnown = ca.issued.some((one) => one.name === name);
      if (!isKnown) holderNamed(ca, name);
      const isNew = await ca.revoke(name);
      output.text.line(isNew ? `Revoked all certificates of ${name}` : `${name} has no valid certificate left`);
    }
    await giveTrust(work, ["member"]);
    return [];
  });
}

/** Writes authorities and revocation list for all holders. */
async function giveTrust(work: Work, kinds: readonly Issued["kind"][]): Promise<void> {
  const { ca, deliveries, output, host } = work;
  const holders = ca.holders.filter(({ kind }) => kinds.includes(kind));
  // This machine's member needs the list even if its own certificate is revoked.
  const own = host !== undefined && ca.issued.find((one) => deliveries.isHere(one));
  const all = own && !holders.some((one) => deliveries.isHere(one)) ? [...holders, own] : holders;
  for (const holder of all) {
    for (const path of await deliveries.give(holder)) output.text.line(`  wrote ${path}`);
  }
}

export async function rotateCa(invocation: CliInvocation): Promise<void> {
  if (invocation.args.length > 0) {
    throw badArguments("certs rotate-ca command accepts no arguments");
  }
  await withCa(invocation, async (work) => {
    const { ca, output } = work;
    const { text } = output;
    const next = `${again(invocation)} rotate-ca    (when the files are in place everywhere)`;
    switch (ca.rotation) {
      case "none":
        for (const holder of ca.holders) await work.deliveries.check(holder);
        await ca.introduceNext();
        text.line("Step 1 of 3: created a new authority, trusted together with the old one");
        await giveTrust(work, ["member", "client"]);
        return [next];
      case "introduced":
        for (const holder of ca.holders) await work.deliveries.check(holder);
        await beReady(work, { mustShowIt: false });
        await ca.useNext();
        text.line("Step 2 of 3: the new authority issues new certificates");
        for (const holder of ca.holders) await renewOne(work, holder);
        return [next];
      case "replaced": {
        // An interrupted step is completed first.
        const { serialNumber } = ca.certificate;
        const left = ca.holders.filter(({ issuer, isPending }) => issuer !== serialNumber || isPending === true);
        if (left.length > 0) {
          text.line("Step 2 of 3, continued: some certificates were not replaced yet");
          for (const holder of left) await renewOne(work, holder);
          return [next];
        }
        await beReady(work, { mustShowIt: true });
        await ca.dropFormer();
        text.line("Step 3 of 3: the old authority is no longer trusted");
        await giveTrust(work, ["member", "client"]);
        return [];
      }
    }
  });
}

async function beReady(
  { invocation: { flags }, ca, host }: Work,
  { mustShowIt }: { readonly mustShowIt: boolean },
): Promise<void> {
  if (flags.bool("force")) return;
  const endpoints = flags.isGiven("endpoints") ? flags.list("endpoints") : host?.clientUrls;
  if (endpoints === undefined) {
    const advice = "use --endpoints, or --force to continue without asking";
    throw new CliError(exitCodes.error, `this machine has no member to ask: ${advice}`);
  }
  await askMembers(ca, { endpoints, mustShowIt });
}

// Checks whether all members are ready for the next step in replacing the authority, with a certificate that the new
// one has signed.

const { MemberList } = services["etcdserverpb.Cluster"];

/** Members read new files within a second. */
const patienceMs = 5_000;
const betweenMs = 200;
const responseMs = 2_000;

interface Question {
  /** Client URLs of any members. */
  readonly endpoints: readonly string[];
  /** Whether members must already use certificates of the newest authority. */
  readonly mustShowIt: boolean;
}

/** @throws {CliError} with all members that are not ready, and the reasons */
export async function askMembers(ca: Ca, { endpoints, mustShowIt }: Question): Promise<void> {
  const directory = await mkdtemp(join(ca.directory, "probe-"));
  try {
    // With authentication, only a known user may list the members.
    const probe = await ca.issueProbe("root");
    const tls = {
      caFile: join(directory, "ca.crt"),
      certFile: join(directory, "probe.crt"),
      keyFile: join(directory, "probe.key"),
    };
    await writeFile(tls.caFile, mustShowIt ? probe.authority : ca.trusted);
    await writeFile(tls.certFile, probe.certificate);
    await writeFile(tls.keyFile, probe.key, { mode: 0o600 });
    const options: ClientOptions = { endpoints, tls, whenUnreachable: "fail" };
    const members = await membersOf(options);
    const ask = ({ name, url }: Asked) =>
      untilAnswered({ ...options, endpoints: [url] }).catch(({ message }: Error) => {
        return `${name} (${url}): ${message}`;
      });
    const failures = (await Promise.all(members.map(ask))).filter((text) => text !== undefined);
    if (failures.length > 0) throw notReady(failures.sort().join(", "));
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

interface Asked {
  readonly name: string;
  readonly url: string;
}

async function membersOf(options: ClientOptions): Promise<Asked[]> {
  const list = async () => {
    const client = new LightClient(options);
    try {
      const request = etcdserverpb.MemberListRequest.create({ linearizable: true });
      return await client.unary(MemberList, request, { timeoutMs: responseMs });
    } finally {
      client.close();
    }
  };
  const { members } = await pollUntil(list).catch(({ message }: Error) => {
    throw notReady(`${options.endpoints.join(", ")}: ${message}`);
  });
  return members.map(({ name, id, clientUrls: [url] }) => {
    const shown = name || id.toString(16);
    if (url !== undefined) return { name: shown, url };
    throw notReady(`${shown} has not started yet`);
  });
}

async function untilAnswered(options: ClientOptions): Promise<undefined> {
  await pollUntil(() => fetchPage(options, { path: "/version", timeoutMs: responseMs }));
}

async function pollUntil<T>(ask: () => Promise<T>): Promise<T> {
  const deadlineMs = performance.now() + patienceMs;
  for (;;) {
    try {
      return await ask();
    } catch (error) {
      if (performance.now() > deadlineMs) throw error;
      await pause(betweenMs);
    }
  }
}

function notReady(reason: string): CliError {
  const advice = "copy the files of the last step there, or use --force to continue without asking";
  return new CliError(exitCodes.error, `not all members are ready: ${reason}; ${advice}`);
}
