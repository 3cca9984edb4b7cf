// etcdctl init --from: sets up this machine with the join file that `etcdctl cluster` wrote for it, and starts its
// member.

import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { includesUrl } from "../../platform/address/index.ts";
import type { ClusterMember } from "../../platform/base/index.ts";
import { pathExists } from "../../platform/host/index.ts";
import { planBackupSetup } from "../backup/cluster-backups.ts";
import { AdminError, invalidArgument } from "../error.ts";
import { buildInitialCluster } from "../init/join-cluster.ts";
import type { JoinPlan } from "../init/plan.ts";
import { type PeerView, queryPeerView } from "../observe/peer-members.ts";
import { pollUntil } from "../poll.ts";
import type { Reporter } from "../reporter.ts";
import { type CheckOptions, checkStartable } from "../settings/check-startable.ts";
import type { ConfValues } from "../settings/edit-conf.ts";
import { findUnitName } from "../unit-name.ts";
import { editAddresses } from "./edit-addresses.ts";
import { finishSetup } from "./finish-setup.ts";
import { formatPeerUrl, type JoinFile, type Trial, tlsOfMember, toJoinPlan } from "./join-file.ts";
import {
  addressSettings,
  clearData,
  hasData,
  isSetUpAs,
  readDataIds,
  rejectOtherMember,
  startLocalMember,
} from "./local-member.ts";
import { areCertificatesInstalled, installCertificates, trustsOtherCa } from "./machine-certificates.ts";
import { isMoveRecorded, offlineMoveSteps } from "./move-offline.ts";
import type { SetupOptions } from "./options.ts";
import { planRewrite } from "./rewrite-settings.ts";
import type { Step, Task } from "./steps.ts";

/** @throws {AdminError} */
export async function planFromFile(file: JoinFile & Trial, options: SetupOptions): Promise<Task> {
  const { settingsFile } = options;
  const plan = toJoinPlan(file, settingsFile);
  await rejectOtherMember(options, plan.name);
  const files = { ...file.certificates, ...file.identities };
  const hasFiles = Object.keys(files).length > 0;
  const tls = tlsOfMember(plan);
  if (!hasFiles && !file.isTrial && tls !== undefined && !(await pathExists(tls.certFile))) {
    const command = `etcdctl certs issue member ${plan.name}=${plan.address}`;
    throw invalidArgument(`there is no ${tls.certFile} yet: run "${command}" on the machine with the CA`);
  }
  const directory = plan.certificates!;
  const certificates: Step = {
    text: `write the certificate of ${plan.name} to ${directory}`,
    run: () => installCertificates(directory, files),
  };
  const written = hasFiles && !(await areCertificatesInstalled(directory, files)) ? [certificates] : [];
  const { name, address } = plan;
  const done = `this machine is already ${name} (${address})`;
  const isSetUp = await isSetUpAs(settingsFile, { name, peerUrl: formatPeerUrl(file) });
  const ids = await readDataIds(plan.dataDir, settingsFile);
  const cluster = ids && (await queryCluster(file, plan));
  const isForeign =
    cluster === undefined
      ? written.length > 0 && (await trustsOtherCa(directory, files))
      : cluster.clusterId !== ids?.clusterId;
  if (ids !== undefined && isForeign) {
    const text = `the join file is for another cluster than the data in ${plan.dataDir}, of cluster ${ids.clusterId}`;
    throw new AdminError(`${text}: check on which machine the file was written`);
  }
  const checks = { ...options, writesCertificates: written.length > 0 || file.isTrial === true };
  if (file.moved !== undefined) {
    if (isSetUp && written.length === 0 && (await isMoveRecorded(file, tls)))
      return { title: done, notes: [], steps: [] };
    const steps = [...written, ...(await offlineMoveSteps(options, file))];
    return { title: `Bring ${name} back at ${address}`, notes: [], steps };
  }
  if (file.movedCluster !== undefined) {
    const addresses = addressSettings(plan, file.movedCluster);
    const steps = [...written, ...(isSetUp ? [] : [await addressStep(checks, addresses)])];
    const move = { title: `Move ${name} to ${address}`, notes: ["the member will be restarted"], steps };
    return finishSetup({ ...move, name, done, variables: [...addresses.keys()] }, options);
  }
  const setup = { title: `Set up this machine as ${name} (${address})`, name, done, variables: [] };
  // A member that has joined keeps its certificates. They may have been reissued for a later move, and the certificates
  // in this join file may have been issued for an earlier machine.
  if (isSetUp && (await hasJoined(file, plan))) return finishSetup({ ...setup, notes: [], steps: [] }, options);
  // They come before the start, since a member that has joined keeps its settings when the command is repeated.
  const backups = file.backups === undefined ? [] : await planBackupSetup(file.backups, options);
  const clearsData = await hasData(plan.dataDir, settingsFile);
  const listed = cluster?.members.find(({ peerUrls }) => includesUrl(peerUrls, formatPeerUrl(file)));
  const isOwnData = listed !== undefined && listed.id.toString(16) === ids?.memberId;
  if (clearsData && !isOwnData && !file.replacesData) {
    const advice = "move it away, or choose another directory with --data-dir";
    throw new AdminError(`${plan.dataDir} has data of another member: ${advice}`);
  }
  // The other members' names are known only once the cluster has added this one.
  const initialCluster = [
    `${name}=${formatPeerUrl(file)}`,
    ...file.peerUrls.filter((url) => url !== formatPeerUrl(file)).map((url) => `not-${name}=${url}`),
  ].join();
  const { path } = await planRewrite({ ...plan, initialCluster, inherited: file.settings }, { ...checks, clearsData });
  const joining: Step = {
    text: `wait until the cluster has added ${name}, and write ${path}`,
    // Without a unit, the member joins only once the operator has started it.
    recurs: findUnitName(settingsFile) === undefined,
    run: (reporter) => joinWhenAdded(file, plan, { ...options, reporter }),
  };
  return finishSetup({ ...setup, notes: [], steps: [...written, joining, ...backups] }, options);
}

/** The cluster lists a member by its name once it has started with its present data. */
async function hasJoined(file: JoinFile, plan: JoinPlan): Promise<boolean> {
  const peerUrl = formatPeerUrl(file);
  // The local member is queried too, because the members named in the file may be gone by now. A survivor of a recovery
  // is the exception, since it would respond with the members of the abandoned cluster.
  const members = await membersAtAny([...file.peerUrls, ...(file.replacesData ? [] : [peerUrl])], plan).catch(() => []);
  return members.some(({ name, peerUrls }) => name === plan.name && includesUrl(peerUrls, peerUrl));
}

/** Queries the cluster of the file with its certificates, without installing them. Undefined if no member responds. */
async function queryCluster({ certificates, peerUrls }: JoinFile, plan: JoinPlan): Promise<PeerView | undefined> {
  await using directory = await mkdtempDisposable(join(tmpdir(), "etcdctl-"));
  const embedded = Object.entries(certificates);
  for (const [name, base64] of embedded) await writeFile(join(directory.path, name), base64, "base64");
  const tls = tlsOfMember(embedded.length === 0 ? plan : { ...plan, certificates: directory.path });
  return await Promise.any(peerUrls.map((url) => queryPeerView(tls, url))).catch(() => undefined);
}

async function addressStep(options: SetupOptions & CheckOptions, addresses: ConfValues): Promise<Step> {
  const { config, listeners } = await editAddresses(options.settingsFile, addresses);
  await checkStartable(config, options);
  return {
    text: `write the addresses to ${config.path}${listeners}`,
    run: () => config.write().then(() => undefined),
    async undo() {
      const restored = await config.revert();
      if (restored !== undefined) await startLocalMember(options);
      return restored;
    },
  };
}

/**
 * Waits until the cluster has added this member, and then writes its settings. The wait is needed because `cluster
 * grow` adds one learner at a time.
 */
async function joinWhenAdded(
  file: JoinFile,
  plan: JoinPlan,
  options: SetupOptions & { readonly reporter: Reporter },
): Promise<string> {
  const peerUrl = formatPeerUrl(file);
  const members = await pollUntil({
    what: `the cluster to add ${plan.name}`,
    timeoutMs: options.waitMs,
    poll: async () => {
      const listed = await membersAtAny(file.peerUrls, plan);
      if (listed.some(({ peerUrls }) => includesUrl(peerUrls, peerUrl))) return listed;
      throw new Error("etcdctl cluster grow must keep running on the other machine until it finishes");
    },
  });
  const own = members.find(({ peerUrls }) => includesUrl(peerUrls, peerUrl))!;
  const moved = file.replacesData && own.name === "" ? await clearData(options, plan.dataDir, own.id) : "";
  const { initialCluster } = buildInitialCluster(plan, { members, peerUrl });
  const { notes, write } = await planRewrite({ ...plan, initialCluster, inherited: file.settings }, options);
  for (const note of notes) options.reporter.info(note);
  return `${await write(options.reporter)}${moved}`;
}

/** @throws {Error} the last failure */
async function membersAtAny(peerUrls: readonly string[], plan: JoinPlan): Promise<readonly ClusterMember[]> {
  let last = new Error("the join file lists no member");
  for (const peerUrl of peerUrls) {
    try {
      return (await queryPeerView(tlsOfMember(plan), peerUrl)).members;
    } catch (error) {
      last = error as Error;
    }
  }
  throw last;
}
