// etcdctl init, where this machine becomes part of a running cluster.

import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { clientOptions, endpointsOf, prepare } from "../../bin/etcdctl/connection.ts";
import { badArguments, CliError, type CliInvocation, exitCodes } from "../../platform/cli/index.ts";
import { accountOf, isThere, makeDurableDirectory, replaceFile } from "../../platform/host/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { changed } from "../durable-changes.ts";
import { init } from "../init/init.ts";
import { joinedAs } from "../init/join-cluster.ts";
import { type JoinPlan, readPlan, url } from "../init/plan.ts";
import { secureJoining } from "../init/secure-cluster.ts";
import { type ListedMember, membersAt } from "../peer-queries.ts";
import { addLearner, findByPeerUrl, hasStarted, promoted, removeUnstarted } from "./add-member.ts";
import { ClusterAccess, leaderOf, type MemberReport, pollUntil } from "./cluster-access.ts";
import { type JoinFile, joinPlanOf, readJoinFile, tlsOfMember } from "./join-file.ts";
import { returnSteps } from "./move.ts";
import {
  addressSettings,
  changeSettings,
  clearData,
  hasData,
  putText,
  rejectOtherMember,
  startOwn,
  writeJoinSettings,
} from "./own-member.ts";
import { isThisMachine } from "./restart.ts";
import { carryOut, type Step } from "./steps.ts";

/** Without `--from` or `--replace`, `etcdctl init` only writes settings. */
export function chooseInit(invocation: CliInvocation): Promise<void> {
  if (invocation.flags.text("from") !== "") return initFromFile(invocation);
  if (invocation.flags.text("replace") !== "") return initReplacement(invocation);
  return init(invocation);
}

// etcdctl init --from: sets up this machine with the file that `etcdctl cluster` wrote for it, and starts its member.

async function initFromFile(invocation: CliInvocation): Promise<void> {
  prepare(invocation);
  const { flags } = invocation;
  const file = await readJoinFile(flags.text("from"));
  const settingsFile = flags.text("file");
  if (settingsFile === "-") throw badArguments("--from needs a settings file to write, not -");
  const plan = joinPlanOf(flags.isGiven("data-dir") ? withDataDir(file, flags) : file, settingsFile);
  await rejectOtherMember(invocation, plan.name);
  const files = Object.entries(file.certificates);
  const tls = tlsOfMember(plan);
  if (files.length === 0 && tls !== undefined && !(await isThere(tls.certFile))) {
    const command = `etcdctl certs issue member ${plan.name}=${plan.address}`;
    throw badArguments(`there is no ${tls.certFile} yet: run "${command}" on the machine with the authority`);
  }
  const directory = plan.certificates!;
  const certificates: Step = {
    text: `write the certificate of ${plan.name} to ${directory}`,
    run: () => writeCertificates(directory, files),
  };
  const written = files.length > 0 ? [certificates] : [];
  if (file.moved !== undefined) {
    await carryOut(invocation, {
      title: `Bring ${plan.name} back at ${plan.address}`,
      notes: [],
      steps: [...written, ...returnSteps(invocation, file, [])],
    });
    return;
  }
  if (file.movedCluster !== undefined) {
    await carryOut(invocation, {
      title: `Give ${plan.name} the address ${plan.address}`,
      notes: ["it restarts"],
      steps: [...written, ...moveSteps(invocation, plan, file.movedCluster)],
    });
    return;
  }
  await carryOut(invocation, {
    title: `Set up this machine as ${plan.name} (${plan.address})`,
    notes: [],
    steps: [
      ...written,
      {
        text: `wait until the cluster has added ${plan.name}, and write ${settingsFile}`,
        run: () => joinWhenAdded(invocation, file, plan),
      },
      { text: `start ${plan.name}`, run: () => startOwn(invocation) },
    ],
  });
}

function moveSteps(invocation: CliInvocation, plan: JoinPlan, initialCluster: string): Step[] {
  const file = invocation.flags.text("file");
  let before: string | undefined;
  return [
    {
      text: `write the addresses to ${file}`,
      async run() {
        before = await changeSettings(file, addressSettings(plan, initialCluster));
        return undefined;
      },
      async undo() {
        if (before === undefined) return undefined;
        await putText(file, before);
        await startOwn(invocation);
        return `${file} is as it was`;
      },
    },
    { text: `restart ${plan.name}`, run: () => startOwn(invocation) },
  ];
}

function withDataDir(file: JoinFile, flags: CliInvocation["flags"]): JoinFile {
  return { ...file, dataDir: flags.text("data-dir") };
}

async function writeCertificates(
  directory: string,
  files: readonly (readonly [name: string, base64: string])[],
): Promise<undefined> {
  const account = process.getuid!() === 0 ? await accountOf({ isService: true }) : undefined;
  const owner = account && { uid: account.uid, gid: account.gids[0]! };
  await makeDurableDirectory(directory);
  for (const [name, base64] of files) {
    const mode = name.endsWith(".key") ? 0o600 : 0o644;
    await replaceFile(join(directory, name), Buffer.from(base64, "base64"), { mode, owner });
  }
  changed(`the files in ${directory} are written`);
}

/** Members are added one after the other, as a cluster has only one learner at a time. */
async function joinWhenAdded(invocation: CliInvocation, file: JoinFile, plan: JoinPlan): Promise<string> {
  const { flags } = invocation;
  const peerUrl = url(plan, { host: plan.address, port: plan.ports.peer });
  const members = await pollUntil({
    what: `the cluster to add ${plan.name}`,
    withinMs: flags.durationMs("wait"),
    look: async () => {
      const listed = await membersAtAny(file.peerUrls, plan);
      if (listed.some(({ peerUrls }) => peerUrls.includes(peerUrl))) return listed;
      throw new Error("etcdctl cluster grow has to run there until it is done");
    },
  });
  const own = members.find(({ peerUrls }) => peerUrls.includes(peerUrl))!;
  let moved = "";
  if (own.name === "" && (await hasData(plan.dataDir))) {
    if (!file.replacesData) {
      const advice = "move it away, or name another directory with --data-dir";
      throw new CliError(exitCodes.error, `${plan.dataDir} has data of another member: ${advice}`);
    }
    moved = await clearData(invocation, plan.dataDir);
  }
  const { initialCluster } = joinedAs(plan, { members, peerUrl });
  return `${await writeJoinSettings(invocation, plan, initialCluster)}${moved}`;
}

/** @throws {Error} the last failure */
async function membersAtAny(peerUrls: readonly string[], plan: JoinPlan): Promise<readonly ListedMember[]> {
  let last = new Error("the file names no member");
  for (const peerUrl of peerUrls) {
    try {
      return await membersAt(tlsOfMember(plan), peerUrl);
    } catch (error) {
      last = error as Error;
    }
  }
  throw last;
}

// etcdctl init --replace: this machine takes the place of a member that is dead.

const { MemberRemove } = services["etcdserverpb.Cluster"];

interface Work {
  readonly invocation: CliInvocation;
  readonly access: ClusterAccess;
  readonly plan: JoinPlan;
  readonly peerUrl: string;
  /** A marker file that exists from the removal of the old member until the new one is promoted. */
  readonly notePath: string;
}

async function initReplacement(invocation: CliInvocation): Promise<void> {
  const output = prepare(invocation);
  const { args, flags } = invocation;
  if (args.length > 0) throw badArguments("init command accepts no arguments");
  if (flags.text("file") === "-") throw badArguments("--replace needs a settings file to write, not -");
  const name = flags.text("replace");
  await takeCertificates(invocation, name);
  const endpoints = await endpointsOf(invocation);
  const access = new ClusterAccess({
    output,
    clientOptions: await clientOptions(invocation, endpoints),
    options: { timeoutMs: flags.durationMs("command-timeout") },
  });
  const members = await access.members();
  const former = members.find((member) => member.name === name);
  const plan = planOf(invocation, name, former);
  const peerUrl = url(plan, { host: plan.address, port: plan.ports.peer });
  const notePath = `${flags.text("file")}.replacing-${name}`;
  const work = { invocation, access, plan, peerUrl, notePath };
  await rejectOtherMember(invocation, name);
  const note = await readFile(notePath, "utf8").catch(() => undefined);
  // The replacement has this peer URL, and either has not started or has a different ID than the removed member.
  const isSuccessor = (member: MemberReport) =>
    member.peerUrls.includes(peerUrl) &&
    (member.clientUrls.length === 0 || (note !== undefined && member.id.toString(16) !== note));
  const successor = members.find(isSuccessor);
  const dead = former === successor ? undefined : former;
  if (dead === undefined && successor === undefined && note === undefined) {
    const names = members.map((member) => member.name).join(", ");
    throw badArguments(`there is no member ${name} to replace: the members are ${names}`);
  }
  const others = members.filter((member) => member !== dead && member !== successor);
  await rejectLiving(access, others, dead);
  const isSetUp = successor !== undefined && hasStarted(successor);
  await carryOut(invocation, {
    title: `Replace ${dead?.shown ?? name} by this machine (${plan.address})`,
    notes: [],
    steps: [
      ...(dead === undefined ? [] : [removeStep(work, dead)]),
      ...(isSetUp ? [] : [addStep(work), settingsStep(work)]),
      ...(successor?.status === undefined ? [startStep(work)] : []),
      promoteStep(work),
    ],
  });
}

/** The certificate of the member is used to reach the cluster, unless another one is given. */
async function takeCertificates(invocation: CliInvocation, name: string): Promise<void> {
  const { flags } = invocation;
  if (!flags.bool("tls")) return;
  await secureJoining(invocation, planOf(invocation, name, undefined));
}

/** The address defaults to that of the dead member, if this machine has it. @throws {CliError} */
function planOf({ flags }: CliInvocation, name: string, former: MemberReport | undefined): JoinPlan {
  flags.set("join", "true");
  flags.set("learner", "true");
  flags.set("name", name);
  if (flags.text("address") === "") {
    if (former === undefined || !isThisMachine(former.host)) {
      throw badArguments("--address is needed: how others reach this machine");
    }
    flags.set("address", former.host);
  }
  return readPlan(flags, () => "") as JoinPlan;
}

/** @throws {CliError} if the member to replace is alive, or the other members are unhealthy */
async function rejectLiving(
  access: ClusterAccess,
  others: readonly MemberReport[],
  dead: MemberReport | undefined,
): Promise<void> {
  const refuse = (text: string) => new CliError(exitCodes.error, text);
  if (dead?.status !== undefined) {
    throw refuse(`${dead.shown} is alive: it answers at ${dead.endpoint}`);
  }
  const troubles = await access.troubles(others);
  if (troubles.length > 0) throw refuse(`the other members are not healthy: ${troubles.join("; ")}`);
  if (dead === undefined) return;
  const leader = leaderOf(others)!;
  const metrics = await access.metricsOf(leader.endpoint!);
  const remote = `Remote="${dead.id.toString(16)}"`;
  const isHeard = [...metrics].some(
    ([key, value]) => key.startsWith("etcd_network_active_peers{") && key.includes(remote) && value === 1,
  );
  if (!isHeard) return;
  throw refuse(`${dead.shown} is alive: it does not answer here, but the leader ${leader.name} hears it`);
}

function removeStep({ access, notePath }: Work, dead: MemberReport): Step {
  return {
    text: `remove ${dead.shown} from the cluster, which is dead`,
    async run() {
      await replaceFile(notePath, dead.id.toString(16), { mode: 0o600 });
      changed(`${notePath} is written`);
      await access.change(MemberRemove, etcdserverpb.MemberRemoveRequest.create({ id: dead.id }));
      return undefined;
    },
  };
}

function addStep({ access, peerUrl, plan }: Work): Step {
  return {
    text: `add this machine as a learner at ${peerUrl}`,
    async run() {
      await addLearner(access, peerUrl);
      return undefined;
    },
    undo: () => removeUnstarted(access, peerUrl, plan.name),
  };
}

function settingsStep({ access, invocation, peerUrl, plan }: Work): Step {
  return {
    text: `write ${invocation.flags.text("file")}`,
    async run() {
      const members = await access.members();
      const kept = (await hasData(plan.dataDir)) ? await clearData(invocation, plan.dataDir) : "";
      const { initialCluster } = joinedAs(plan, {
        members: members.map((member) => ({ ...member, name: member.clientUrls.length === 0 ? "" : member.name })),
        peerUrl,
      });
      return `${await writeJoinSettings(invocation, plan, initialCluster)}${kept}`;
    },
  };
}

function startStep({ invocation, plan }: Work): Step {
  return { text: `start ${plan.name}`, run: () => startOwn(invocation) };
}

function promoteStep({ access, invocation, notePath, peerUrl, plan }: Work): Step {
  return {
    text: `let ${plan.name} vote when it has caught up`,
    async run() {
      const withinMs = invocation.flags.durationMs("wait");
      const member = await findByPeerUrl(access, peerUrl);
      if (member === undefined) throw new CliError(exitCodes.error, "it is no longer a member");
      await promoted(access, member.id, withinMs);
      await access.settled(withinMs);
      await rm(notePath, { force: true });
      return `${plan.name} votes`;
    },
  };
}
