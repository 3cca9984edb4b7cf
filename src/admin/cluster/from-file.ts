// etcdctl init --from: sets up this machine with the join file that `etcdctl cluster` wrote for it, and starts its
// member.

import { includesUrl } from "../../platform/address/index.ts";
import type { ClusterMember } from "../../platform/base/index.ts";
import { pathExists } from "../../platform/host/index.ts";
import { AdminError, invalidArgument } from "../error.ts";
import type { ConfValues } from "../init/edit-conf.ts";
import { buildInitialCluster } from "../init/join-cluster.ts";
import type { JoinPlan } from "../init/plan.ts";
import { queryPeerMembers } from "../peer-queries.ts";
import { pollUntil } from "../poll.ts";
import type { Reporter } from "../reporter.ts";
import { finishSetup } from "./finish-setup.ts";
import { formatPeerUrl, type JoinFile, tlsOfMember, toJoinPlan } from "./join-file.ts";
import {
  addressSettings,
  changeSettings,
  clearData,
  hasData,
  isSetUpAs,
  rejectOtherMember,
  startLocalMember,
  writeSettings,
} from "./local-member.ts";
import { areCertificatesInstalled, installCertificates } from "./machine-certificates.ts";
import { isMoveRecorded, offlineMoveSteps } from "./move-offline.ts";
import type { SetupOptions } from "./options.ts";
import { planRewrite } from "./rewrite-settings.ts";
import type { Step, Task } from "./steps.ts";

/** @throws {AdminError} */
export async function planFromFile(file: JoinFile, options: SetupOptions): Promise<Task> {
  const { settingsFile } = options;
  const plan = toJoinPlan(file, settingsFile);
  await rejectOtherMember(options, plan.name);
  const files = { ...file.certificates, ...file.identities };
  const hasFiles = Object.keys(files).length > 0;
  const tls = tlsOfMember(plan);
  if (!hasFiles && tls !== undefined && !(await pathExists(tls.certFile))) {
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
  if (file.moved !== undefined) {
    if (isSetUp && written.length === 0 && (await isMoveRecorded(file, tls)))
      return { title: done, notes: [], steps: [] };
    const steps = [...written, ...offlineMoveSteps(options, file, [])];
    return { title: `Bring ${name} back at ${address}`, notes: [], steps };
  }
  if (file.movedCluster !== undefined) {
    const addresses = addressSettings(plan, file.movedCluster);
    const steps = [...written, ...(isSetUp ? [] : [addressStep(options, addresses)])];
    const move = { title: `Move ${name} to ${address}`, notes: ["the member will be restarted"], steps };
    return finishSetup({ ...move, name, done, variables: [...addresses.keys()] }, options);
  }
  const setup = { title: `Set up this machine as ${name} (${address})`, name, done, variables: [] };
  // A member that has joined keeps its certificates. They may have been reissued for a later move, and the certificates
  // in this join file may have been issued for an earlier machine.
  if (isSetUp && (await hasJoined(file, plan))) return finishSetup({ ...setup, notes: [], steps: [] }, options);
  const join: Step = {
    text: `wait until the cluster has added ${name}, and write ${settingsFile}`,
    run: (reporter) => joinWhenAdded(file, plan, { ...options, reporter }),
  };
  return finishSetup({ ...setup, notes: [], steps: [...written, join] }, options);
}

/** The cluster lists a member by its name once it has started with its present data. */
async function hasJoined(file: JoinFile, plan: JoinPlan): Promise<boolean> {
  const peerUrl = formatPeerUrl(file);
  // The local member is queried too, because the members named in the file may be gone by now. A survivor of a recovery
  // is the exception, since it would respond with the members of the abandoned cluster.
  const members = await membersAtAny([...file.peerUrls, ...(file.replacesData ? [] : [peerUrl])], plan).catch(() => []);
  return members.some(({ name, peerUrls }) => name === plan.name && includesUrl(peerUrls, peerUrl));
}

function addressStep(options: SetupOptions, addresses: ConfValues): Step {
  const file = options.settingsFile;
  let before: Buffer | undefined;
  return {
    text: `write the addresses to ${file}`,
    async run() {
      before = await changeSettings(file, addresses);
      return undefined;
    },
    async undo() {
      if (before === undefined) return undefined;
      await writeSettings(file, before);
      await startLocalMember(options);
      return `restored ${file}`;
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
  let moved = "";
  if (own.name === "" && (await hasData(plan.dataDir, options.settingsFile))) {
    if (!file.replacesData) {
      const advice = "move it away, or choose another directory with --data-dir";
      throw new AdminError(`${plan.dataDir} has data of another member: ${advice}`);
    }
    moved = await clearData(options, plan.dataDir);
  }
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
      return await queryPeerMembers(tlsOfMember(plan), peerUrl);
    } catch (error) {
      last = error as Error;
    }
  }
  throw last;
}
