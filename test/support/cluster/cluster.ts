// A cluster of processes of both kinds: starts, changes and stops it. Queries are in observe.ts.
// @weight core
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { type CommandResult, runCommand } from "../command.ts";
import type { EtcdClient } from "../etcd-client.ts";
import { upstreamEtcdctl } from "../upstream.ts";
import { eventually } from "./eventually.ts";
import { ClusterMember, type MemberKind, type MemberSpec } from "./member.ts";
import { agreedLeader, statusOf } from "./observe.ts";
import { waitForPreviousChange } from "./previous-change.ts";

const { AlarmAction, AlarmRequest, MemberAddRequest, MemberPromoteRequest, MemberRemoveRequest, MoveLeaderRequest } =
  etcdserverpb;
const { MemberAdd, MemberPromote, MemberRemove } = services["etcdserverpb.Cluster"];
const { Alarm, MoveLeader } = services["etcdserverpb.Maintenance"];

/**
 * Transient errors: members connected for less than five seconds, a leader that was just elected or is just leaving,
 * a learner that has not caught up.
 */
const passingRejection =
  /unhealthy cluster|not enough started members|in sync with leader|leader changed|timed out|no leader|stopped/;

/**
 * The default of test clusters. A leader transfers leadership when it was stalled for half an election timeout, and on
 * a busy machine a stall of some hundred milliseconds is normal.
 */
export const stableElections = ["--election-timeout", "2000"] as const;

/** Only for tests that wait for many election timeouts and accept a change of leader at any time. */
export const quickElections = ["--heartbeat-interval", "50", "--election-timeout", "500"] as const;

let clustersStarted = 0;

export interface ClusterOptions {
  readonly members: readonly MemberSpec[];
  /** Flags of all members. Without an election timeout, `stableElections` is added. */
  readonly args?: readonly string[];
}

export interface AddOptions {
  /** As a learner, which `promote` makes a voter. */
  readonly learner?: boolean;
}

/**
 * Adds an entry without effect. An upstream 3.6 that started from a snapshot counts nothing as applied before it
 * applies an entry. If more than 5,000 are left by that count, it refuses to publish itself, and serves no client until
 * somebody writes.
 */
async function stirLog({ client }: ClusterMember): Promise<void> {
  await client.request(Alarm, AlarmRequest.create({ action: AlarmAction.GET }));
}

export class Cluster {
  readonly #args: readonly string[];
  readonly #token: string;
  readonly #members: ClusterMember[] = [];
  /** Processes to stop and directories to remove, including those of former members. */
  readonly #everyone: ClusterMember[] = [];
  readonly #ends: (() => void)[] = [];
  #named = 0;

  private constructor(args: readonly string[]) {
    const hasTimeout = args.some((arg) => arg.startsWith("--election-timeout"));
    this.#args = hasTimeout ? args : [...stableElections, ...args];
    this.#token = `cluster-test-${process.pid}-${++clustersStarted}`;
  }

  /** A new cluster of these members, started together and healthy. The caller disposes of it: see `withCluster`. */
  static async start({ members, args = [] }: ClusterOptions): Promise<Cluster> {
    const cluster = new Cluster(args);
    try {
      for (const spec of members) cluster.#members.push(await cluster.#create(spec));
      for (const member of cluster.#members) member.start(cluster.#argsTo("new"));
      await cluster.ready();
    } catch (error) {
      throw await cluster.#failed(error);
    }
    return cluster;
  }

  /** In the order in which they became members. */
  get members(): readonly ClusterMember[] {
    return this.#members;
  }

  get running(): readonly ClusterMember[] {
    return this.#members.filter((member) => member.isRunning);
  }

  get endpoints(): string[] {
    return this.#members.map((member) => member.endpoint);
  }

  of(kind: MemberKind): readonly ClusterMember[] {
    return this.#members.filter((member) => member.kind === kind);
  }

  /** Resolves when all running members are healthy, agree on a leader and know their IDs. */
  async ready(): Promise<ClusterMember> {
    await Promise.all(this.running.map((member) => member.ready()));
    const leader = await this.leader();
    for (const member of this.running) member.id = (await statusOf(member)).header!.memberId;
    return leader;
  }

  /** The leader, once all running members name the same. */
  async leader(): Promise<ClusterMember> {
    return eventually("all members name one leader", () => agreedLeader(this.running));
  }

  async followers(): Promise<readonly ClusterMember[]> {
    const leader = await this.leader();
    return this.running.filter((member) => member !== leader);
  }

  /** Makes it the leader, if it is not yet, in upstream etcd's own way. */
  async moveLeader(to: ClusterMember): Promise<void> {
    await eventually(`member ${to.name} leads`, async () => {
      const leader = await this.leader();
      if (leader === to) return true;
      await leader.client.request(MoveLeader, MoveLeaderRequest.create({ targetId: to.id }));
      return (await this.leader()) === to;
    });
  }

  /** Adds a member to the cluster without starting it. */
  async announce(spec: MemberSpec, { learner = false }: AddOptions = {}): Promise<ClusterMember> {
    const member = await this.#create(spec);
    const request = MemberAddRequest.create({ peerUrls: [member.peerUrl], isLearner: learner });
    const { member: added } = await this.#change(`member ${member.name} is added`, (client) =>
      client.request(MemberAdd, request),
    );
    member.id = added!.id;
    this.#members.push(member);
    return member;
  }

  /** Starts a member that was added, with an empty data directory. */
  startAnnounced(member: ClusterMember): void {
    member.start(this.#argsTo("existing"));
  }

  /** Adds a member, starts it and waits until it has caught up. */
  async add(spec: MemberSpec, options: AddOptions = {}): Promise<ClusterMember> {
    const member = await this.announce(spec, options);
    this.startAnnounced(member);
    await this.hasCaughtUp(member);
    return member;
  }

  /** Resolves when the member has applied everything that the leader had applied. */
  async hasCaughtUp(member: ClusterMember): Promise<void> {
    const others = this.running.filter((candidate) => candidate !== member);
    // Leadership may have passed to the member itself.
    const other = await eventually(
      `the members beside ${member.name} name one leader`,
      async () => (await agreedLeader(others)) ?? agreedLeader(this.running),
    );
    const { raftAppliedIndex: target } = await statusOf(other);
    await eventually(`member ${member.name} has applied index ${target}`, async () => {
      if (member.isUpstream) await stirLog(other);
      return !member.isRunning || (await statusOf(member)).raftAppliedIndex >= target;
    });
    if (!member.isRunning) throw new Error(`member ${member.name} exited before it caught up`);
  }

  async promote(member: ClusterMember): Promise<void> {
    await this.#change(`member ${member.name} is promoted`, (client) =>
      client.request(MemberPromote, MemberPromoteRequest.create({ id: member.id })),
    );
  }

  /**
   * Removes a member from the cluster, through another one if possible. Its process exits by itself, unless it hangs.
   */
  async remove(member: ClusterMember): Promise<void> {
    const request = MemberRemoveRequest.create({ id: member.id });
    await this.#change(`member ${member.name} is removed`, (client) => client.request(MemberRemove, request), member);
    this.#members.splice(this.#members.indexOf(member), 1);
  }

  /**
   * Replaces this member with one of that kind and new data. It catches up as a learner, and the old one is removed
   * only when the new one votes, so there are never fewer voters than before.
   */
  async replace(member: ClusterMember, kind: MemberKind): Promise<ClusterMember> {
    const successor = await this.add({ kind }, { learner: true });
    await this.promote(successor);
    await eventually(`member ${successor.name} votes`, async () => {
      return !(await statusOf(successor)).isLearner;
    });
    if ((await this.leader()) === member) await this.moveLeader(successor);
    await this.remove(member);
    await member.stop();
    return successor;
  }

  /** Upstream etcdctl with these endpoints, by default all. */
  async etcdctl(
    args: readonly string[],
    endpoints: readonly string[] = this.#members.map(({ clientUrl }) => clientUrl),
  ): Promise<CommandResult> {
    const tls = this.#members.find((member) => member.tls !== undefined)?.tls;
    const env = {
      ETCDCTL_API: "3",
      ETCDCTL_ENDPOINTS: endpoints.join(","),
      ...(tls && { ETCDCTL_CACERT: tls.caFile, ETCDCTL_CERT: tls.cert, ETCDCTL_KEY: tls.key }),
    };
    return runCommand(upstreamEtcdctl, args, { env });
  }

  /** Something to stop before the members, however the test ends. */
  beforeEnd(end: () => void): void {
    this.#ends.push(end);
  }

  async dispose(): Promise<void> {
    for (const end of this.#ends) end();
    await Promise.all(this.#everyone.map((member) => member.dispose()));
  }

  /** The error with the tails of all members' logs, as the cluster is gone then. */
  async #failed(error: unknown): Promise<Error> {
    const logs = this.#everyone.map(
      ({ name, kind, endpoint, isRunning, logTail }) =>
        `== ${name} (${kind}, ${endpoint}, ${isRunning ? "running" : "not running"})\n${logTail}`,
    );
    await this.dispose();
    const text = error instanceof Error ? error.message : String(error);
    return new Error(`${text}\n${logs.join("\n")}`, { cause: error });
  }

  /** Stops the cluster after `work`. @throws {Error} What `work` throws, with the members' logs. */
  static async with<T>(options: ClusterOptions, work: (cluster: Cluster) => Promise<T>): Promise<T> {
    const cluster = await Cluster.start(options);
    let result: T;
    try {
      result = await work(cluster);
    } catch (error) {
      throw await cluster.#failed(error);
    }
    await cluster.dispose();
    return result;
  }

  async #create(spec: MemberSpec): Promise<ClusterMember> {
    const member = await ClusterMember.create({ ...spec, name: spec.name ?? `m${++this.#named}` });
    this.#everyone.push(member);
    return member;
  }

  #argsTo(state: "new" | "existing"): readonly string[] {
    return [
      "--initial-cluster",
      this.#members.map((member) => member.initialEntry).join(","),
      "--initial-cluster-state",
      state,
      "--initial-cluster-token",
      this.#token,
      ...this.#args,
    ];
  }

  /**
   * Sends a change of the membership to one running member after another until one executes it.
   *
   * @throws {Error} A member's error, unless it is temporary.
   */
  async #change<T>(what: string, send: (client: EtcdClient) => Promise<T>, except?: ClusterMember): Promise<T> {
    let asked = 0;
    const outcome = await eventually<{ answer: T } | { refusal: unknown }>(what, async () => {
      const others = this.running.filter((member) => member !== except && member.id !== 0n);
      const member = others[asked++ % others.length];
      if (member === undefined) throw new Error("no member to ask");
      if (this.running.some(({ isUpstream }) => isUpstream)) await waitForPreviousChange(member.client);
      try {
        return { answer: await send(member.client) };
      } catch (rejection) {
        if (!passingRejection.test(String(rejection))) return { refusal: rejection };
        throw rejection;
      }
    });
    if ("refusal" in outcome) throw outcome.refusal;
    return outcome.answer;
  }
}
