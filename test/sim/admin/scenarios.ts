// One story for each command, with its variations. `Story` has the checks that hold for all of them.
import { appendFileSync, existsSync, rmSync } from "node:fs";
import { etcdserverpb } from "../../../src/wire/protobuf/index.ts";
import { identify } from "../disaster/ledger.ts";
import { chance, pick, pickSome } from "../world/dice.ts";
import { awaitHealthy, clientUrlOf, issueCertificate, makeLeader } from "./cluster.ts";
import type { Outcome } from "./command.ts";
import type { Host } from "./host.ts";
import { restartFlags, sshFlags } from "./operator.ts";
import { restore } from "./restore-story.ts";
import { addressOf } from "./site.ts";
import { type Story, serialOf } from "./story.ts";
import { undo } from "./undo-story.ts";

type Scenario = (story: Story) => Promise<void>;

const wait = ["--wait", "30s"];
const formatHosts = (hosts: readonly Host[]) =>
  hosts.map(({ name, addresses }) => `${name}=${addresses.at(-1)}`).join();
const saying = (pattern: RegExp) => (outcome: Outcome) => outcome.lines.some((line) => pattern.test(line));

/** Otherwise the operator restarts members by hand. */
const chooseRestart = ({ site }: Story): string[] => (chance(site.random, 600) ? restartFlags : []);

/** Otherwise the operator carries the join files. */
const chooseSsh = ({ site }: Story): string[] => (chance(site.random, 500) ? sshFlags : []);

function checkNoKeysStay({ site }: Story, own: Host, added: readonly Host[]): void {
  const copies = added
    .flatMap(({ name }) => [own.at("ca/members", name, "pki"), own.at("out", `${name}.join`)])
    .filter(existsSync);
  site.check(copies.length === 0, "no copy of a new member's keys stays", site.mask(copies.join()));
}

function nameEndpoints(own: Host, urls: readonly string[]): string[] {
  const pem = own.at("pki/m1-admin.pem");
  return ["--endpoints", urls.join(), "--cacert", own.at("pki/ca.crt"), "--cert", pem, "--key", pem];
}

async function begin(story: Story, sizes: readonly number[], spec: { isSecure?: boolean } = {}) {
  const { site } = story;
  const size = pick(site.random, sizes);
  const hosts = await story.begin({ size, ...spec });
  await makeLeader(site, pick(site.random, hosts), hosts);
  return hosts;
}

/** Destroys the machines, and waits until the others have a leader. */
async function lose(story: Story, lost: readonly Host[]): Promise<void> {
  for (const host of lost) host.destroy();
  story.members = story.members.filter((host) => !lost.includes(host));
  await awaitHealthy(story.site, story.members);
}

function checkRevoked(story: Story, serialNumbers: readonly string[]): void {
  if (!story.isSecure) return;
  const areRevoked = serialNumbers.every((serialNumber) => story.isRevoked(serialNumber));
  story.site.check(areRevoked, "the machines that have left are revoked", "");
}

const remove: Scenario = async (story) => {
  const { random } = story.site;
  const [own, ...others] = await begin(story, [3, 4, 5]);
  const leaving = pickSome(random, others, 1 + random.below(others.length));
  const serialNumbers = leaving.map(serialOf);
  await lose(story, leaving.slice(0, random.below(Math.floor(others.length / 2) + 1)));
  story.members = story.members.filter((host) => !leaving.includes(host));
  const endpoints = await story.chooseEndpoints([clientUrlOf(own)]);
  const args = ["cluster", "remove", leaving.map(({ name }) => name).join(), ...endpoints];
  await story.complete(own, args);
  await story.checkRepeatChangesNothing(own, args);
  checkRevoked(story, serialNumbers);
};

const grow: Scenario = async (story) => {
  const { site } = story;
  const { random } = site;
  const isHidden = chance(random, 200);
  const [own] = await (isHidden ? story.begin({ size: 1, firstAddress: "127.0.0.1" }) : begin(story, [1, 2, 3]));
  const urls = [clientUrlOf(own), ...(isHidden ? [clientUrlOf(own).replace("127.0.0.1", addressOf(1))] : [])];
  if (isHidden) own.addresses.push(addressOf(1));
  const added = [11, 12].slice(random.below(2)).map((number) => site.addHost(`m${number}`, addressOf(number)));
  story.members.push(...added);
  const place = ["--out", own.at("out"), "--address", addressOf(1), ...chooseRestart(story)];
  // A real machine keeps its listeners on loopback, where a repeated command finds the member's former URL.
  const endpoints = isHidden && story.isSecure ? nameEndpoints(own, urls) : await story.chooseEndpoints(urls);
  const args = ["cluster", "grow", formatHosts(added), ...place, ...wait, ...endpoints];
  if (added.length === 1 && chance(random, 300)) await story.complete(own, [...args, "--no-wait"]);
  else args.push(...chooseSsh(story));
  await story.complete(own, args);
  checkNoKeysStay(story, own, added);
  await story.checkRepeatChangesNothing(own, args);
};

function replaceArgs(story: Story, host: Host): string[] {
  const endpoints = story.members.filter(({ name }) => name !== host.name).map(clientUrlOf);
  const place = ["--address", host.addresses[0]!, "--data-dir", host.at("data")];
  return ["init", "--replace", host.name, ...place, "--endpoints", endpoints.join(), ...wait];
}

/** @param isResumed - The cluster has a shared CA, and the first run is killed once it has removed the dead member. */
async function replace(story: Story, isResumed = false): Promise<void> {
  const { site, operator } = story;
  const [issuer, ...others] = await begin(story, [3, 4, 5], isResumed ? { isSecure: true } : {});
  const dead = pick(site.random, others);
  const [serialNumber, address] = [serialOf(dead), dead.addresses[0]!];
  const place = pick(site.random, ["old data", "new disk", "new machine", "new address"]);
  site.count(`replacement with ${place}`);
  await lose(story, [dead]);
  const isSame = place === "old data" || place === "new disk";
  const host = isSame ? dead : site.addHost(dead.name, address);
  host.addresses = [place === "new address" ? addressOf(11) : address];
  if (place === "new disk") rmSync(host.at("data"), { recursive: true });
  if (story.isSecure) await issueCertificate(site, issuer, host);
  story.members.push(host);
  const args = replaceArgs(story, host);
  if (isResumed) {
    operator.observers = [{ reaches: (point) => point.includes("before: add this machine") }];
    const { exit } = await operator.run(host, args);
    site.check(exit === "killed", "the dead member is removed", `${exit}`);
  }
  await story.complete(host, args);
  await story.checkRepeatChangesNothing(host, args);
  checkRevoked(story, [serialNumber]);
}

/** From the machine of a member that stays. */
const replaceFromMember: Scenario = async (story) => {
  const { site } = story;
  const [own, ...others] = await begin(story, [3, 4, 5]);
  const dead = pick(site.random, others);
  const [serialNumber, address] = [serialOf(dead), dead.addresses[0]!];
  await lose(story, [dead]);
  const host = chance(site.random, 400) ? dead : site.addHost(dead.name, address);
  host.addresses = [host === dead || chance(site.random, 500) ? address : addressOf(11)];
  story.members.push(host);
  const place = ["--out", own.at("out"), ...chooseSsh(story), ...wait];
  const args = [
    "cluster",
    "replace",
    formatHosts([host]),
    ...place,
    ...(await story.chooseEndpoints([clientUrlOf(own)])),
  ];
  await story.complete(own, args);
  checkNoKeysStay(story, own, [host]);
  await story.checkRepeatChangesNothing(own, args);
  checkRevoked(story, [serialNumber]);
};

const set: Scenario = async (story) => {
  const { site } = story;
  const hosts = await begin(story, [1, 2, 3, 3, 5]);
  const [own] = hosts;
  const place = ["--out", own.at("out"), ...restartFlags, ...chooseSsh(story), ...wait];
  const endpoints = await story.chooseEndpoints([clientUrlOf(own)]);
  await story.complete(own, ["cluster", "set", "ETCD_MAX_TXN_OPS=77", ...place, ...endpoints]);
  for (const { name, settings, needsStart } of hosts) {
    site.check(settings!.maxTxnOps === 77 && !needsStart, "each member runs with the new value", name);
  }
};

/** A majority is lost, and new machines get the names and addresses of the lost ones. */
const recoverAndGrow: Scenario = async (story) => {
  const { site, ledger } = story;
  const [own, ...lost] = await begin(story, [2, 3]);
  const serialNumbers = lost.map(serialOf);
  story.isWriting = false;
  await site.loop.sleep(500);
  const committed = own.member!.raft.committedIndex;
  const places = lost.map(({ name, addresses }) => [name, addresses[0]!] as const);
  for (const host of lost) host.destroy();
  const added = places.map((place) => site.addHost(...place));
  story.members = [own, ...added];
  await site.loop.sleep(3_000);
  const args = [...recoverArgs(story, own), formatHosts(added), ...chooseSsh(story)];
  await story.complete(own, args);
  ledger.giveUp(committed);
  story.isWriting = true;
  checkNoKeysStay(story, own, added);
  await story.checkRepeatChangesNothing(own, args);
  checkRevoked(story, serialNumbers);
};

/** The member is alive from the start, or comes back while the operator reads the plan. */
const removeLiveMember: Scenario = async (story) => {
  const { site, operator } = story;
  const hosts = await story.begin({ size: 3, isSecure: false });
  const [own, other, alive] = hosts as [Host, Host, Host];
  const command = pick(site.random, ["replace", "replace", "remove --dead-only", "remove"]);
  const returns = command !== "replace" || chance(site.random, 400);
  site.count(`${command} of a member that ${returns ? "returns" : "is alive"}`);
  alive.rejectsClients = chance(site.random, 700);
  if (returns) alive.crash();
  await site.loop.sleep(6_000);
  const confirm = async (): Promise<void> => {
    if (!returns) return;
    alive.start();
    await awaitHealthy(site, hosts);
    // Any member may be removed, as long as the cluster keeps its quorum.
    if (command === "remove") other.crash();
    await site.loop.sleep(6_000);
  };
  operator.observers = [{ confirm }];
  const host = command === "replace" ? site.addHost(alive.name, addressOf(11)) : own;
  const args = host === own ? ["cluster", ...command.split(" "), alive.name] : replaceArgs(story, host);
  const { lines } = await operator.run(host, [...args, ...story.login]);
  const isKept = own.members.some(({ id }) => id === alive.memberId);
  const isRefused = (returns ? /has come back|needs it/ : /is alive/).test(lines.at(-1)!);
  site.check(isKept && isRefused, "a live member is not taken for dead", site.mask(lines.join("\n")));
  alive.rejectsClients = false;
  other.start();
};

/** @param isLate - The machine of the command gets its address only after the command has failed. */
async function move(story: Story, isLate = false): Promise<void> {
  const { random } = story.site;
  const hosts = await begin(story, isLate ? [3] : [1, 2, 3, 3, 4]);
  const [own] = hosts;
  const moving = isLate ? [own] : pickSome(random, hosts, 1 + random.below(3));
  for (const [at, host] of moving.entries()) host.addresses.push(addressOf(11 + at));
  const urls = own.addresses.map((address) => clientUrlOf(own).replace(own.addresses[0]!, address));
  // Once its settings have the new address, nothing else tells where a single member still listens.
  const endpoints = hosts.length === 1 && story.isSecure ? nameEndpoints(own, urls) : await story.chooseEndpoints(urls);
  // The operator may ignore an instruction that a command prints as it ends, such as the restart of a rollback.
  const place = ["--out", own.at("out"), ...(isLate ? restartFlags : chooseRestart(story))];
  const args = ["cluster", "move", formatHosts(moving), ...place, ...wait, ...endpoints];
  const late = moving.at(-1)!;
  if (isLate || (late !== own && chance(random, 400))) {
    // The last machine does not have its address yet, so the command fails and rolls back.
    const address = late.addresses.pop()!;
    // A run rolls back only its own change of the settings, so that run must not be killed.
    if (isLate) story.faults.mix.killsPerMille = 0;
    await story.complete(own, args, saying(new RegExp(`^Error: .* to respond at \\w+://${address}:`)));
    const { members } = await awaitHealthy(story.site, hosts);
    for (const { id, name, peerUrls } of members) {
      const listens = story.site.find(id)!.listensAt(peerUrls[0]!, "listenPeerUrls");
      story.site.check(listens, "after a rollback, members listen at their peer URLs", name);
    }
    late.addresses.push(address);
  }
  await story.complete(own, args);
  await story.checkRepeatChangesNothing(own, args);
  for (const host of moving) host.addresses.shift();
}

/** Settings change between its runs. A further run restarts all members again, as it is meant to. */
const restart: Scenario = async (story) => {
  const { site } = story;
  const hosts = await begin(story, [1, 2, 3, 3, 5]);
  const endpoints = await story.chooseEndpoints([clientUrlOf(hosts[0])]);
  const args = ["cluster", "restart", ...pick(site.random, [[], restartFlags, sshFlags]), ...wait, ...endpoints];
  let [starts, runs] = [[0], 0];
  story.reader = {
    async confirm() {
      starts = hosts.map((host) => host.starts);
      runs++;
      for (const host of hosts) appendFileSync(host.at("etcd.conf"), `# Changed before run ${runs}.\n`);
    },
  };
  await story.complete(hosts[0], args);
  for (const [at, { name, starts: now, crashedAtMs, needsStart }] of hosts.entries()) {
    const count = now - starts[at]!;
    site.check(!needsStart, "each member runs with its present settings", name);
    site.check(count === 1 || (count > 1 && crashedAtMs > 0), "a run restarts each member once", `${name}: ${count}`);
  }
};

/** The first member fails after its restart, while another command holds the lock that the second step waits for. */
const failBeforeLock: Scenario = async (story) => {
  const { site, operator } = story;
  const hosts = await story.begin({ size: 3, isSecure: false });
  const [own] = hosts;
  await makeLeader(site, own, hosts);
  const stopped: Host[] = [];
  const printed = (line: string): void => {
    if (!line.startsWith("[2/")) return;
    // The lock is the lease whose ID is "restart" in ASCII.
    const claim = etcdserverpb.LeaseGrantRequest.create({ id: 0x72657374617274n, ttl: 20n });
    own.member!.leases.grant(claim, identify(own.member!)).catch(site.fail);
    site.loop.after(3_000, () => stopped[0]!.crash());
  };
  operator.observers = [{ printed, stops: (host) => stopped.push(host) }];
  const args = ["cluster", "restart", ...restartFlags, ...wait, "--endpoints", clientUrlOf(own), ...story.login];
  const { exit, lines } = await operator.run(own, args);
  const isRefused = stopped.length === 1 && exit === 1 && /healthy/.test(lines.at(-1)!);
  site.check(isRefused, "no member restarts while another is down", site.mask(lines.join("\n")));
  stopped[0]!.start();
};

const recoverArgs = (story: Story, host: Host): string[] => {
  return ["cluster", "recover", "--out", host.at("out"), ...chooseRestart(story), ...wait];
};

async function addLearner(story: Story, own: Host): Promise<Host> {
  const learner = story.site.addHost("m11", addressOf(11));
  const endpoints = story.isSecure ? [] : ["--endpoints", clientUrlOf(own)];
  const args = ["cluster", "grow", formatHosts([learner]), "--no-wait", "--out", own.at("out"), ...endpoints];
  await story.operator.must(own, [...args, ...wait, ...story.login]);
  story.members.push(learner);
  await awaitHealthy(story.site, story.members);
  // The members exchange the CA meanwhile.
  await story.site.loop.sleep(4_000);
  return learner;
}

/** @param isLearnerAhead - The survivors are a voter that has missed writes, and a learner that has them. */
async function recover(story: Story, isLearnerAhead = false): Promise<void> {
  const { site, ledger } = story;
  const { random } = site;
  const hasLearner = isLearnerAhead || chance(random, 400);
  const voters = await begin(story, isLearnerAhead ? [3] : hasLearner ? [1, 2, 3] : [2, 3, 4, 4, 5, 5]);
  const learners = hasLearner ? [await addLearner(story, voters[0])] : [];
  const survivors = [...pickSome(random, voters, Math.floor(voters.length / 2)), ...learners];
  if (!isLearnerAhead && chance(random, 500)) survivors.reverse();
  const lost = voters.filter((host) => !survivors.includes(host));
  const hasSpare = voters.length > 2 || learners.includes(survivors[0]!);
  if (survivors.length > 1 && hasSpare && (isLearnerAhead || chance(random, 700))) {
    // The first survivor misses writes. It returns while no member can send them.
    survivors[0]!.crash();
    await site.loop.sleep(5_000);
    await makeLeader(site, lost[0]!, [...lost, ...survivors.slice(1)]);
    site.check(await ledger.write(lost[0]!.machine!, "missed"), "the others accept writes", "");
  }
  const serialNumbers = lost.map(serialOf);
  story.isWriting = false;
  await site.loop.sleep(500);
  const committed = new Map(survivors.map((host) => [host, host.member?.raft.committedIndex ?? 0]));
  for (const host of lost) host.destroy();
  story.members = survivors;
  await site.loop.sleep(3_000);
  for (const host of survivors) host.start();
  await site.until(() => survivors.every(({ member }) => member !== undefined));
  // A survivor that is down meanwhile is announced as lost, with the writes that only it has.
  let announced = "";
  story.reader = {
    printed(line) {
      announced = /their old data: (.*)/.exec(line)?.[1] ?? announced;
    },
    async confirm() {
      for (const host of story.members.filter(({ name }) => announced.includes(`${name} `))) host.destroy();
      story.members = story.members.filter(({ addresses }) => addresses.length > 0);
    },
  };
  const isBehind = saying(/is ahead: .* run this command there/);
  let [own, args] = [survivors[0]!, recoverArgs(story, survivors[0]!)];
  if (isBehind(await story.complete(own, args, isBehind))) {
    site.count("recovery refused on a survivor that is behind");
    [own, args] = [survivors[1]!, recoverArgs(story, survivors[1]!)];
    await story.complete(own, args);
  }
  ledger.giveUp(Math.max(...story.members.map((host) => committed.get(host)!)));
  story.isWriting = true;
  await story.checkRepeatChangesNothing(own, args);
  checkRevoked(story, serialNumbers);
}

/** Each step succeeds, but the result is not the planned one. A join file that is moved at once is no such case. */
const unmetPlans: Scenario = async (story) => {
  const { site, operator } = story;
  const [own, other] = (await story.begin({ size: 3, isSecure: false })) as [Host, Host, Host];
  const run = (args: readonly string[]): Promise<Outcome> =>
    operator.run(own, ["cluster", ...args, "--endpoints", clientUrlOf(own), ...story.login]);
  other.isRestartPending = true;
  const { exit, lines } = await run(["restart", ...restartFlags, ...wait]);
  const isReported = /^Error: all steps have run, but .*m2 .* does not run its installed release/.test(lines.at(-1)!);
  site.check(exit === 1 && isReported, "a command fails unless it observes its result", site.mask(lines.join("\n")));
  operator.obeys = false;
  operator.observers = [{ printed: (line) => line.includes("now run") && rmSync(own.at("out/web1.join")) }];
  const added = await run(["add-proxy", `web1=${addressOf(21)}`, "--out", own.at("out")]);
  site.check(
    added.exit === 0,
    "a command succeeds if its instructions are followed",
    site.mask(added.lines.join("\n")),
  );
};

/** The machines that seemed lost return after a recovery has begun, but before it has changed its member. */
const abandonRecovery: Scenario = async (story) => {
  const { site, operator } = story;
  const hosts = await begin(story, [3, 5]);
  const [own, ...others] = hosts;
  for (const host of others) host.crash();
  await site.loop.sleep(3_000);
  const args = recoverArgs(story, own);
  const point = pick(site.random, [/after: .*\.recovering is written/, /after: .*RECOVER is written/]);
  operator.observers = [{ reaches: (reached) => point.test(reached) }];
  const { exit } = await operator.run(own, [...args, ...story.login]);
  site.check(exit === "killed", "the recovery begins", `${exit}`);
  for (const host of others) host.start();
  await awaitHealthy(site, hosts);
  operator.observers = [];
  const { lines } = await operator.run(own, [...args, ...story.login]);
  site.check(
    lines[0]!.startsWith("Nothing to do"),
    "a recovery ends if the quorum returns",
    site.mask(lines.join("\n")),
  );
};

const enableTls: Scenario = async (story) => {
  const [own] = await begin(story, [1, 2, 3, 3], { isSecure: false });
  const place = ["--out", own.at("out"), ...chooseRestart(story), ...chooseSsh(story)];
  for (const flags of [[], ["--finish"]]) {
    const args = ["cluster", "enable-tls", ...place, ...wait, ...flags];
    await story.complete(own, args);
    await story.checkRepeatChangesNothing(own, args);
  }
  story.isSecure = true;
};

/** A seed selects the scenario by its remainder, so that consecutive seeds cover all of them. */
export const scenarios: Readonly<Record<string, Scenario>> = {
  ...{ remove, grow, replace, move, restart, recover },
  "enable-tls": enableTls,
  refusals: (story) => pick(story.site.random, [removeLiveMember, removeLiveMember, abandonRecovery])(story),
  undo,
  restore,
  "replace-from-member": replaceFromMember,
  set,
  "recover-and-grow": recoverAndGrow,
};

/** Combinations that few seeds would reach. They run only by name. */
export const pinnedScenarios: Readonly<Record<string, Scenario>> = {
  "recover-from-learner": (story) => recover(story, true),
  "resume-replace": (story) => replace(story, true),
  "roll-back-move": (story) => move(story, true),
  "unmet-plans": unmetPlans,
  "fail-before-lock": failBeforeLock,
};
