// One machine's part in `etcdctl cluster enable-tls`. The operator may run it at any time after its join file was
// written, so it repeats the checks that the quorum depends on.

import { readFile } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import { type ListedMember, withTls } from "../../platform/base/index.ts";
import { classifyListeners, plainListeners, type Settings } from "../../platform/config/index.ts";
import { findMachineId } from "../../platform/tls/index.ts";
import { checkFiles, filesIn, parseCertificates, proxyFilesIn } from "../certs/holder-files.ts";
import { certificateDirectory, readMemberSettings, tlsSettings } from "../certs/host-settings.ts";
import { AdminError } from "../error.ts";
import { proxyTlsSettings } from "../init/plan.ts";
import { findKnownMembers } from "../observe/known-members.ts";
import { getPeerTls, localPeerUrls, queryPeerState, queryTlsReport } from "../peer-queries.ts";
import { pollUntil } from "../poll.ts";
import type { Reporter } from "../reporter.ts";
import { checkStartable } from "../settings/check-startable.ts";
import { editSettings, type MachineConfig } from "../settings/machine-config.ts";
import { findUnitName } from "../unit-name.ts";
import { listLeft } from "./confirm-outcome.ts";
import { finishSetup } from "./finish-setup.ts";
import type { TlsJoinFile } from "./join-file.ts";
import { hasData, readDataIds, startLocalMember } from "./local-member.ts";
import { areCertificatesInstalled, installCertificates } from "./machine-certificates.ts";
import type { LocalOptions } from "./options.ts";
import type { Step, Task } from "./steps.ts";
import { addTlsUrls, requireTlsUrls } from "./tls-settings.ts";

/** The other members should already be healthy. */
const healthCheckMs = 15_000;

interface TlsFileOptions extends LocalOptions {
  /** Whether --tls=false is given. */
  readonly allowsPlain: boolean;
}

/** @throws {AdminError} */
export async function planTlsFromFile(file: TlsJoinFile, options: TlsFileOptions): Promise<Task> {
  const { name, change } = file;
  const settings = await readMemberSettings(options.settingsFile);
  if (change === "proxy") return planProxy(file, settings, options);
  const ids = await readDataIds(settings.dataDir, options.settingsFile);
  if (settings.name !== name || ids?.clusterId !== file.clusterId) {
    throw new AdminError(`this machine is not the member ${name} of cluster ${file.clusterId}`);
  }
  const { members } = await findKnownMembers(settings);
  const ownUrls = members.find((member) => member.name === name)?.peerUrls;
  if (ownUrls === undefined) throw new AdminError(`${name} is no longer a member`);
  const report = await queryTlsReport(getPeerTls(settings), [...ownUrls, ...localPeerUrls(settings)]).catch(
    () => undefined,
  );
  if (report?.listeners === "tls" || (report?.listeners === "both" && change === "add")) {
    return { title: `${name} already ${change === "add" ? "serves" : "requires"} TLS`, notes: [], steps: [] };
  }
  const { steps, renews } = await planCertificates(file, options);
  const step = await memberTlsStep({ change, members, renews, restart: () => startLocalMember(options) }, options);
  // A member that is down adds nothing to the quorum.
  if (report !== undefined) await checkOthersRun(settings, members, options);
  const unit = findUnitName(options.settingsFile);
  return {
    title: `Move ${name} to TLS`,
    notes: [],
    steps: [...steps, { ...step, stops: unit }],
    // Without a unit, the listeners change only once the operator has restarted the member.
    ...(unit === undefined && { listUnmet: () => listUnwritten(file, options) }),
  };
}

async function listUnwritten(file: TlsJoinFile, options: TlsFileOptions): Promise<string[]> {
  const listeners = classifyListeners(await readMemberSettings(options.settingsFile));
  const isWritten = listeners === "tls" || (listeners === "both" && file.change === "add");
  const unwritten = isWritten ? [] : [`${options.settingsFile} does not have the new listeners`];
  return [...listLeft(await planCertificates(file, options)), ...unwritten];
}

interface MemberChange {
  readonly change: "add" | "require";
  readonly members: readonly ListedMember[];
  /** Whether the CA is shared. */
  readonly renews: boolean;
  restart(reporter: Reporter): Promise<string | undefined>;
}

/**
 * Changes and restarts this machine's member. If it does not start, it gets its former settings.
 * @throws {AdminError}
 */
export async function memberTlsStep(
  { change, members, renews, restart }: MemberChange,
  options: LocalOptions,
): Promise<Step> {
  const { env, settingsFile } = options;
  const settings = await readMemberSettings(settingsFile);
  const { name, certFile, peerCertFile, autoTls, peerAutoTls } = settings;
  const files = filesIn(certificateDirectory(settingsFile), name);
  if (autoTls || peerAutoTls || [certFile, peerCertFile].some((path) => path !== "" && path !== files.pairs[0]!.cert)) {
    throw new AdminError(`${name} has certificates of its own: see the manual's how-to/enable-tls.md`);
  }
  if (change === "require" && members.some(({ peerUrls }) => peerUrls.some((url) => url !== withTls(url)))) {
    throw new AdminError("the members still connect to each other without TLS: run etcdctl cluster enable-tls");
  }
  // The backup services find their identity by the name, which so far only the unit may have set.
  const added = new Map([["ETCD_NAME", name], ...addTlsUrls(settings, members), ...tlsSettings(files, renews)]);
  const config = await editSettings(settingsFile, change === "add" ? added : requireTlsUrls(settings));
  await checkStartable(config, { env, writesCertificates: change === "add" });
  return {
    text: `${change === "add" ? "add TLS to the ports of" : "require TLS at"} ${name}: write ${config.path} and restart`,
    run: (reporter) => writeAndRestart(config, { restart: () => restart(reporter), now: options.now() }),
  };
}

/** This is no `undo` of the step, because other members depend on the new listener once a later step has run. */
async function writeAndRestart(
  config: MachineConfig,
  { restart, now }: { readonly now: Date; restart(): Promise<string | undefined> },
): Promise<string | undefined> {
  await config.write({ keepsOldAt: now });
  return restart().catch(async (cause: Error) => {
    const restored = await config.revert();
    if (restored === undefined) throw cause;
    const outcome = await restart().then(
      () => "",
      ({ message }: Error) => `, but ${message}`,
    );
    throw new AdminError(`${cause.message}; ${restored}${outcome}`, { cause });
  });
}

async function checkOthersRun(
  settings: Settings,
  members: readonly ListedMember[],
  { waitMs }: LocalOptions,
): Promise<void> {
  await pollUntil({
    what: "the other members to be healthy",
    timeoutMs: Math.min(waitMs, healthCheckMs),
    async poll() {
      for (const { name, peerUrls } of members.filter((member) => member.name !== settings.name)) {
        const states = await Promise.all(peerUrls.map((url) => queryPeerState(getPeerTls(settings), url)));
        if (states.every((one) => typeof one === "string" || one.leader === "0"))
          throw new Error(`${name} is down, or has no leader`);
      }
      return true;
    },
  });
}

async function planCertificates(
  { name, change, certificates }: TlsJoinFile,
  { settingsFile }: LocalOptions,
): Promise<{ readonly steps: readonly Step[]; readonly renews: boolean }> {
  const directory = certificateDirectory(settingsFile);
  const decode = (base64 = "") => parseCertificates(Buffer.from(base64, "base64"));
  const renews = Object.values(certificates)
    .flatMap((one) => decode(one))
    .some(findMachineId);
  if (await areCertificatesInstalled(directory, certificates)) return { steps: [], renews };
  await checkFiles((change === "proxy" ? proxyFilesIn : filesIn)(directory, name), decode(certificates["ca.crt"]));
  const text = `write the certificate of ${name} to ${directory}`;
  return { steps: [{ text, run: () => installCertificates(directory, certificates) }], renews };
}

async function planProxy(file: TlsJoinFile, settings: Settings, options: TlsFileOptions): Promise<Task> {
  const { name, endpoints } = file;
  const { env, settingsFile } = options;
  const ownName = settings.name === "default" ? hostname() : settings.name;
  const known = await readFile(join(settings.dataDir, "proxy/cluster"), "utf8")
    .then(JSON.parse)
    .catch(() => ({}));
  if (ownName !== name || (known.ClusterID ?? file.clusterId) !== file.clusterId || (await hasData(settings.dataDir)))
    throw new AdminError(`this host is not the proxy ${name} of cluster ${file.clusterId}`);
  if (settings.certFile !== "" || settings.autoTls) {
    throw new AdminError(
      `${name} has a certificate of its own: set it up again with etcdctl cluster add-proxy --expose`,
    );
  }
  const open = plainListeners({ ...settings, listenPeerUrls: [] }).map(({ url }) => url);
  if (open.length > 0 && !options.allowsPlain) {
    const reason = `with a certificate, ${name} would let any host reach the cluster at ${open.join(", ")} without TLS`;
    const advice = "set it up again with etcdctl cluster add-proxy --expose, or accept this with --tls=false";
    throw new AdminError(`${reason}: ${advice}`);
  }
  const { steps, renews } = await planCertificates(file, options);
  const changes = new Map([
    ["ETCD_NAME", name],
    ["ETCD_PROXY_ENDPOINTS", endpoints.join()],
    ...proxyTlsSettings({ name, renews }, certificateDirectory(settingsFile)),
  ]);
  const config = await editSettings(settingsFile, changes);
  await checkStartable(config, { env, writesCertificates: true });
  const write = {
    text: `write ${config.path}`,
    run: () => config.write({ keepsOldAt: options.now() }).then(() => undefined),
  };
  const notes = open.map(
    (url) => `${url} stays open to clients without TLS, until you use a file of etcdctl cluster add-proxy --expose`,
  );
  const titles = { title: `Move the proxy ${name} to TLS`, done: `the proxy ${name} already uses TLS` };
  const all = config.changed.length === 0 ? steps : [...steps, write];
  return finishSetup({ ...titles, name, notes, steps: all, variables: [...changes.keys()] }, options);
}
