// etcdctl init --from: sets up this machine with the join file that `etcdctl cluster` wrote for it, and starts its
// member.

import { includesUrl } from "../../platform/address/index.ts";
import { pathExists } from "../../platform/host/index.ts";
import { AdminError, invalidArgument } from "../error.ts";
import { buildInitialCluster } from "../init/join-cluster.ts";
import { type JoinPlan, url } from "../init/plan.ts";
import { type ListedMember, queryPeerMembers } from "../peer-queries.ts";
import { pollUntil } from "../poll.ts";
import type { Reporter } from "../reporter.ts";
import { type JoinFile, tlsOfMember, toJoinPlan } from "./join-file.ts";
import {
  addressSettings,
  changeSettings,
  clearData,
  hasData,
  rejectOtherMember,
  startLocalMember,
  writeJoinSettings,
  writeSettings,
} from "./local-member.ts";
import { installCertificates } from "./machine-certificates.ts";
import { offlineMoveSteps } from "./move-offline.ts";
import type { SetupOptions } from "./options.ts";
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
  const written = hasFiles ? [certificates] : [];
  if (file.moved !== undefined) {
    return {
      title: `Bring ${plan.name} back at ${plan.address}`,
      notes: [],
      steps: [...written, ...offlineMoveSteps(options, file, [])],
    };
  }
  if (file.movedCluster !== undefined) {
    return {
      title: `Move ${plan.name} to ${plan.address}`,
      notes: ["the member will be restarted"],
      steps: [...written, ...moveSteps(options, plan, file.movedCluster)],
    };
  }
  return {
    title: `Set up this machine as ${plan.name} (${plan.address})`,
    notes: [],
    steps: [
      ...written,
      {
        text: `wait until the cluster has added ${plan.name}, and write ${settingsFile}`,
        run: (reporter) => joinWhenAdded(file, plan, { ...options, reporter }),
      },
      { text: `start ${plan.name}`, run: () => startLocalMember(options) },
    ],
  };
}

function moveSteps(options: SetupOptions, plan: JoinPlan, initialCluster: string): Step[] {
  const file = options.settingsFile;
  let before: Buffer | undefined;
  return [
    {
      text: `write the addresses to ${file}`,
      async run() {
        before = await changeSettings(file, addressSettings(plan, initialCluster));
        return undefined;
      },
      async undo() {
        if (before === undefined) return undefined;
        await writeSettings(file, before);
        await startLocalMember(options);
        return `restored ${file}`;
      },
    },
    { text: `restart ${plan.name}`, run: () => startLocalMember(options) },
  ];
}

/** Members are added one after the other, as a cluster has only one learner at a time. */
async function joinWhenAdded(
  file: JoinFile,
  plan: JoinPlan,
  options: SetupOptions & { readonly reporter: Reporter },
): Promise<string> {
  const peerUrl = url(plan, { host: plan.address, port: plan.ports.peer });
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
  return `${await writeJoinSettings(plan, initialCluster, options)}${moved}`;
}

/** @throws {Error} the last failure */
async function membersAtAny(peerUrls: readonly string[], plan: JoinPlan): Promise<readonly ListedMember[]> {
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
