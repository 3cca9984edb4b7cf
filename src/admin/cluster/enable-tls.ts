// etcdctl cluster enable-tls: moves a running cluster to TLS, on its present ports.
//
//   1. One member at a time adds TLS to its listeners.
//   2. Each member connects to the others with TLS. Only then do their peer URLs change.
//   3. The proxies get certificates.
//   4. With --finish, one member at a time drops plain HTTP, and advertises TLS to clients.
//
// At every point, each member listens at the peer URLs that the cluster has for it, so any member can restart. The plan
// follows from what the members report, so a repeated command continues an interrupted one.

import { readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { shellQuote, withTls } from "../../platform/base/index.ts";
import { awaitShared } from "../certs/await-shared.ts";
import { Ca } from "../certs/ca.ts";
import { checkRecipients } from "../certs/ensure-certificate.ts";
import { readMemberSettings } from "../certs/host-settings.ts";
import { hasCaIn, locateCa } from "../certs/paths.ts";
import type { ConnectOptions } from "../connection.ts";
import { recordChange } from "../durable-changes.ts";
import { AdminError } from "../error.ts";
import { checkMemberName } from "../init/validate.ts";
import { queryTlsReport } from "../peer-queries.ts";
import { pollUntil } from "../poll.ts";
import type { Reporter } from "../reporter.ts";
import { system } from "../system.ts";
import { recordPeerUrls } from "./add-member.ts";
import { readJoinFile, type TlsJoinFile, writeJoinFile } from "./join-file.ts";
import { issueForMachines } from "./machine-certificates.ts";
import { joinInstructions, pathOf } from "./machine-files.ts";
import { createRestarter, expandCommand } from "./restarter.ts";
import type { Step, Task } from "./steps.ts";
import { memberTlsStep } from "./tls-from-file.ts";
import {
  checkMs,
  describeClient,
  formatNames,
  isSecure,
  listContacts,
  listPlainProxies,
  type MovingMember,
  mergeClients,
  surveyCluster,
  type Target,
  type TlsMoveOptions,
  type TlsSurvey,
  toTarget,
} from "./tls-survey.ts";

/** `targets` are the other machines that the step waits for. */
type MoveStep = Step & { readonly targets?: readonly Target[] };

/** @throws {AdminError} */
export async function planTlsMove(connect: ConnectOptions, options: TlsMoveOptions): Promise<Task> {
  const survey = await surveyCluster(connect, options);
  if (survey === undefined) {
    return {
      title: "the cluster requires TLS",
      notes: [],
      steps: [],
      cleanUp: () => removeJoinFiles(options),
      details: { isComplete: true, awaited: [], plainClients: [] },
    };
  }
  const { members } = survey;
  const isPrepared = members.every(({ listeners, peerUrls }) => listeners !== "plain" && isSecure(peerUrls));
  if (options.finishes && !isPrepared) throw new AdminError("run this command without --finish first");
  const proxies = await listPlainProxies(survey);
  const all = await (options.finishes ? planFinish(survey) : planPreparation(survey, proxies));
  const last = options.waits ? undefined : all.find(({ targets }) => targets !== undefined);
  const steps = last === undefined ? all : all.slice(0, all.indexOf(last) + 1);
  const plainClients = isPrepared ? mergeClients(members) : [];
  const next = "give the other clients certificates, and run this command with --finish";
  return {
    title: steps.length === 0 ? "the members and proxies use TLS" : `${options.finishes ? "Require" : "Add"} TLS`,
    notes: [
      ...(members.filter(({ isLearner }) => !isLearner).length > 2
        ? []
        : ["writes are blocked while a member restarts"]),
      ...plainClients.map((client) => describeClient(client, [...members.map(toTarget), ...proxies])),
      options.finishes ? "clients without TLS lose access; etcdctl and backups on members switch by themselves" : next,
    ],
    steps,
    cleanUp: async () => (last === undefined ? removeJoinFiles(options) : undefined),
    details: {
      isComplete: options.finishes && last === undefined,
      awaited: last?.targets?.map(({ name }) => name) ?? [],
      plainClients,
    },
  };
}

async function planPreparation(survey: TlsSurvey, proxies: readonly Target[]): Promise<MoveStep[]> {
  const { host, members, options } = survey;
  const hasCa = await hasCaIn((await locateCa(options)).directory);
  const plain = members.filter(({ listeners }) => listeners === "plain");
  if (!hasCa && plain.length < members.length) {
    throw new AdminError(
      "some members serve TLS, and their CA is not here: continue on the machine where the move began",
    );
  }
  const targets = [...members.map(toTarget), ...proxies];
  // The names come from the network, and become names of files.
  for (const [name, same] of Map.groupBy(targets, (target) => checkMemberName("a name", target.name))) {
    if (same.length > 1) throw new AdminError(`several machines are named ${name}: give each its own ETCD_NAME`);
  }
  await checkRecipients(targets, { ...options, now: options.now(), host });
  const issue: Step = {
    text: `${hasCa ? "" : "create the CA, and "}issue the certificate of ${host.name}`,
    async run() {
      (await Ca.open(await locateCa(options), { now: options.now(), ifMissing: "create" })).close();
      recordChange("the CA exists");
      await issueForMachines(options, targets.slice(0, 1), true);
      return undefined;
    },
  };
  return [
    ...(plain.includes(members[0]!) ? [issue] : []),
    ...(await Promise.all(plain.map((member) => memberStep(survey, member, "add")))),
    ...(members.every(({ peerUrls }) => isSecure(peerUrls)) ? [] : [verifyStep(survey), peerUrlsStep(survey)]),
    ...(proxies.length === 0 ? [] : [proxiesStep(survey, proxies)]),
  ];
}

async function planFinish(survey: TlsSurvey): Promise<MoveStep[]> {
  const left = survey.members.filter(({ listeners }) => listeners !== "tls");
  return [verifyStep(survey), ...(await Promise.all(left.map((member) => memberStep(survey, member, "require"))))];
}

async function memberStep(survey: TlsSurvey, member: MovingMember, change: "add" | "require"): Promise<MoveStep> {
  const { access, members, options, tls } = survey;
  const isDone = async (): Promise<true> => {
    const report = await queryTlsReport(tls, member.peerUrls.map(withTls));
    if (report?.listeners !== (change === "add" ? "both" : "tls")) throw new Error("it has not restarted yet");
    await access.waitUntilHealthy(options.waitMs);
    return true;
  };
  if (member !== members[0]) {
    const text = `${change === "add" ? "add TLS to the ports of" : "require TLS at"} ${member.shown}`;
    return remoteStep(survey, { text, change, targets: [toTarget(member)], isDone });
  }
  const restarter = await createRestarter(options);
  const restart = (reporter: Reporter) => restarter.restart(member, reporter).then(() => undefined);
  const { text, run } = await memberTlsStep(
    { change, members, renews: (await locateCa(options)).isShared, restart },
    options,
  );
  return {
    text,
    stops: restarter.findUnit(member),
    async run(reporter) {
      await access.waitUntilHealthy(options.waitMs);
      await run(reporter);
      await pollUntil({ what: `${member.shown} to come back`, timeoutMs: options.waitMs, poll: isDone });
      return undefined;
    },
  };
}

function proxiesStep(survey: TlsSurvey, targets: readonly Target[]): MoveStep {
  const isDone = async (): Promise<true> => {
    const contacts = await listContacts(survey);
    const left = targets.filter(({ name }) => contacts.get(name)?.certificateEndMs === undefined);
    if (left.length > 0) throw new Error(`no contact with a certificate from ${formatNames(left)}`);
    return true;
  };
  return remoteStep(survey, {
    text: `move the proxies to TLS: ${targets.map(({ name, address }) => `${name} (${address})`).join(", ")}`,
    change: "proxy",
    targets,
    isDone,
  });
}

function remoteStep(
  { access, clusterId, endpoints, options }: TlsSurvey,
  {
    text,
    change,
    targets,
    isDone,
  }: Pick<TlsJoinFile, "change"> & {
    readonly text: string;
    readonly targets: readonly Target[];
    isDone(): Promise<true>;
  },
): MoveStep {
  return {
    text,
    targets,
    async run(reporter) {
      await access.waitUntilHealthy(options.waitMs);
      const issued = change === "require" ? undefined : await issueForMachines(options, targets, false);
      for (const target of targets) {
        const { name, address } = target;
        const certificates = { ...issued?.get(name)?.certificates, ...issued?.get(name)?.identities };
        await writeJoinFile(pathOf(options, target), {
          format: 3,
          name,
          address,
          change,
          clusterId,
          endpoints,
          certificates,
        });
        if (options.sshCommand === "") for (const line of joinInstructions(options, target)) reporter.info(line);
        else await runRemotely(target, options);
      }
      if (!options.waits) return "then run this command again";
      await pollUntil({ what: formatNames(targets), timeoutMs: options.waitMs, poll: isDone });
      return undefined;
    },
  };
}

/** Once all machines have used their files, no copy of their keys needs to stay here. */
async function removeJoinFiles({ caDirectory, outDirectory }: TlsMoveOptions): Promise<void> {
  for (const name of await readdir(outDirectory).catch(() => [])) {
    const path = join(outDirectory, name);
    const file = name.endsWith(".join") ? await readJoinFile(path).catch(() => undefined) : undefined;
    if (file?.format !== 3) continue;
    for (const [copy, base64] of Object.entries(file.certificates)) {
      const copyPath = join(caDirectory, file.change === "proxy" ? "proxies" : "members", file.name, "pki", copy);
      if ((await readFile(copyPath, "base64").catch(() => "")) === base64) await rm(copyPath);
    }
    await rm(path);
  }
}

async function runRemotely(target: Target, options: TlsMoveOptions): Promise<void> {
  const { name, address: host } = target;
  const ssh = expandCommand(options.sshCommand, { name, host, shown: name });
  const command = `${ssh} etcdctl init --from /dev/stdin --yes <${shellQuote(pathOf(options, target))}`;
  const end = await system().runChild(["/bin/sh", "-c", command], options.env, { isDiagnostic: true });
  if (end.kind !== "succeeded") throw new AdminError(`"${command}" failed: ${end.text}`);
  recordChange(`${name} has used its join file`);
}

function verifyStep({ members, options, secureAccess, tls }: TlsSurvey): Step {
  const timeoutMs = Math.min(options.waitMs, checkMs);
  const poll = async (): Promise<true> => {
    for (const { name, peerUrls } of members) {
      const { listeners = "plain", failures = [] } = (await queryTlsReport(tls, peerUrls.map(withTls))) ?? {};
      if (listeners === "plain") throw new Error(`${name} has a port without TLS`);
      if (failures.length > 0) throw new Error(`${name}: ${failures.join("; ")}; see the journal of the other side`);
    }
    return true;
  };
  return {
    text: "verify the TLS listeners from every member",
    async run() {
      await pollUntil({ what: "the members to reach each other with TLS", timeoutMs, poll });
      for (const { shown, endpoint } of await secureAccess.waitUntilHealthy(timeoutMs)) {
        if (!isSecure([endpoint!])) throw new AdminError(`${shown} serves clients only without TLS`);
      }
      return undefined;
    },
  };
}

function peerUrlsStep({ members, options, secureAccess }: TlsSurvey): Step {
  return {
    text: "change the peer URLs to https",
    async run(reporter) {
      for (const member of members.filter(({ peerUrls }) => !isSecure(peerUrls))) {
        await recordPeerUrls(secureAccess, member, [...new Set(member.peerUrls.map(withTls))]);
      }
      const ca = await Ca.open(await locateCa(options), { now: options.now() });
      ca.close();
      if (ca.place.isShared) await awaitShared(ca, await readMemberSettings(options.settingsFile), reporter);
      return undefined;
    },
  };
}
