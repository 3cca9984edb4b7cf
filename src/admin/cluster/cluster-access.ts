// The cluster as seen from this machine: its members, their reachable endpoints and their status.

import {
  ClientError,
  formatUpstreamError,
  Status as StatusCode,
  type UnaryCaller,
  withRealMembers,
} from "../../client/light/index.ts";
import { etcdErrors, judgeHashes } from "../../platform/base/index.ts";
import { etcdserverpb, type MethodDescriptor, services } from "../../wire/protobuf/index.ts";
import { type ConnectOptions, withEndpoint } from "../connection.ts";
import { recordChange } from "../durable-changes.ts";
import { AdminError } from "../error.ts";
import { fetchPage } from "../fetch-page.ts";
import { fetchHashes } from "../observe/hashes.ts";
import { describeMember, findLeader, listOutages, listProblems, type MemberReport } from "../observe/member-report.ts";
import { pollUntil } from "../poll.ts";
import { findRelease, readMetrics } from "../server-metrics.ts";

const { Authenticate } = services["etcdserverpb.Auth"];
const { MemberList } = services["etcdserverpb.Cluster"];
const { Alarm, MoveLeader, Status } = services["etcdserverpb.Maintenance"];

/** The timeout for what should already hold, such as the health of the cluster when a command begins. */
export const initialCheckMs = 15_000;

/** Transient errors: an election, or members connected for less than five seconds. */
const transientError =
  /unhealthy cluster|not enough started members|leader changed|timed out|no leader|stopped|leadership/;

export interface ProcessInfo {
  /** The start time of the process, which is used to detect a restart. */
  readonly startedAtSeconds: number;
  readonly isAppliance: boolean;
  /** The appliance's release; undefined for upstream etcd and for releases that do not report it. */
  readonly release: string | undefined;
  /** Whether it reports that another release is installed. */
  readonly isRestartPending: boolean;
}

/**
 * The client that cluster operations use to query members, change the membership and wait for health. Each call opens
 * its own connection. The endpoints of members that respond are remembered, so that an operation can continue while the
 * member at the original endpoint is down.
 *
 * The first member list decides which cluster this is. From then on, an endpoint of another one counts as unreachable.
 */
export class ClusterAccess {
  readonly #connect: ConnectOptions;
  /** The endpoints from the command line come first, because advertised URLs may be on an unreachable network. */
  readonly #endpoints: Set<string>;
  #clusterId: bigint | undefined;

  constructor(connect: ConnectOptions) {
    const { clientOptions } = connect;
    // Members that are down are expected here, and need no log lines.
    const quiet = { whenUnreachable: "fail", onFailedAttempt: () => {} } as const;
    this.#connect = { ...connect, clientOptions: { ...clientOptions, ...quiet } };
    this.#endpoints = new Set(clientOptions.endpoints);
  }

  get endpoints(): readonly string[] {
    return [...this.#endpoints];
  }

  /** In hex. Undefined before the first member list. */
  get clusterId(): string | undefined {
    return this.#clusterId?.toString(16);
  }

  /**
   * Tries each endpoint in turn until one responds.
   * @throws {ClientError} the last error, preferring one from a server that was reached
   */
  async call<Request, Response>(method: MethodDescriptor<Request, Response>, request: Request): Promise<Response> {
    let last: ClientError | undefined;
    for (const endpoint of this.#endpoints) {
      try {
        return await this.callAt(endpoint, method, request);
      } catch (error) {
        if (!(error instanceof ClientError && error.isTransient)) throw error;
        if (last?.endpoint === undefined || error.endpoint !== undefined) last = error;
      }
    }
    throw last;
  }

  callAt<Request, Response>(
    endpoint: string,
    method: MethodDescriptor<Request, Response>,
    request: Request,
  ): Promise<Response> {
    return withEndpoint(this.#connect, endpoint, async (caller) => {
      // The response to a change would show too late that the endpoint belongs to another cluster.
      if (this.#clusterId !== undefined && method.path !== MemberList.path && method.path !== Status.path) {
        await this.#send(caller, MemberList, MemberList.request.create());
      }
      return this.#send(caller, method, request);
    });
  }

  /** Never repeats the request, as the client otherwise does with one that it considers idempotent. */
  callOnce<Request, Response>(
    endpoint: string,
    method: MethodDescriptor<Request, Response>,
    request: Request,
  ): Promise<Response> {
    const connect = { ...this.#connect, clientOptions: { ...this.#connect.clientOptions, attemptsMax: 1 } };
    return withEndpoint(connect, endpoint, (caller) => this.#send(caller, method, request));
  }

  async #send<Request, Response>(
    caller: UnaryCaller,
    method: MethodDescriptor<Request, Response>,
    request: Request,
  ): Promise<Response> {
    const response = await caller.unary(method, request, withRealMembers(this.#connect.options));
    const clusterId = (response as { readonly header?: etcdserverpb.ResponseHeader }).header?.clusterId;
    if (!clusterId || clusterId === (this.#clusterId ?? clusterId)) return response;
    const message = `${caller.endpoints[0]} belongs to another cluster, ${clusterId.toString(16)}`;
    throw new ClientError({ code: StatusCode.unavailable, message });
  }

  /** Like `call`, but retries transient errors. @throws {AdminError} */
  async change<Request, Response>(method: MethodDescriptor<Request, Response>, request: Request): Promise<Response> {
    const outcome = await pollUntil({
      what: "the cluster to accept the change",
      timeoutMs: 30_000,
      poll: async () => {
        try {
          const response = await this.call(method, request);
          recordChange(`the cluster accepted ${method.name} ${formatRequest(request)}`);
          return { response };
        } catch (error) {
          if (!(error instanceof ClientError)) throw error;
          if (error.isTransient || transientError.test(error.message)) throw error;
          return { rejection: error };
        }
      },
    });
    if (outcome.response !== undefined) return outcome.response;
    throw new AdminError(formatUpstreamError(outcome.rejection!));
  }

  /**
   * Lists the members and queries the status of each.
   * @param linearizable - pass false to get a list even without a quorum
   * @throws {AdminError} if no endpoint responds
   */
  async members(linearizable = true): Promise<readonly MemberReport[]> {
    const request = etcdserverpb.MemberListRequest.create({ linearizable });
    const list = await this.call(MemberList, request).catch((error: unknown) => {
      if (!(error instanceof ClientError)) throw error;
      const text = `cannot get the members from ${this.endpoints.join(", ")}: ${formatUpstreamError(error)}`;
      throw new AdminError(text, { kind: "unreachable", cause: error });
    });
    this.#clusterId ??= list.header?.clusterId || undefined;
    const given = await Promise.all(this.endpoints.map((endpoint) => this.#getStatus(endpoint)));
    const byId = new Map(
      given.flatMap((seen) => (seen.status === undefined ? [] : [[seen.status.header!.memberId, seen] as const])),
    );
    return Promise.all(
      list.members.map(async (member): Promise<MemberReport> => {
        const seen = byId.get(member.id) ?? (await this.#find(member));
        if (seen.endpoint !== undefined) this.#endpoints.add(seen.endpoint);
        return { ...member, ...seen, ...describeMember(member) };
      }),
    );
  }

  /** Tries the member's client URLs. The ID is checked because a URL such as localhost may reach another server. */
  async #find({ id, clientUrls }: etcdserverpb.Member): Promise<Seen> {
    let failure = clientUrls.length === 0 ? "it has not started yet" : "it does not respond";
    for (const url of clientUrls) {
      const seen = await this.#getStatus(url);
      if (seen.status?.header?.memberId === id) return seen;
      failure = seen.failure ?? `another server responds at ${url}`;
    }
    return { endpoint: undefined, status: undefined, failure };
  }

  /** Waits until the member responds at `endpoint`. @throws {AdminError} */
  waitForEndpoint(endpoint: string, { id, shown }: MemberReport, timeoutMs: number): Promise<true> {
    return pollUntil({
      what: `${shown} to respond at ${endpoint}`,
      timeoutMs,
      poll: async () => {
        const { failure, status } = await this.#getStatus(endpoint);
        if (status === undefined) throw new Error(failure);
        if (status.header!.memberId !== id) throw new Error("another member responds");
        this.#endpoints.add(endpoint);
        return true as const;
      },
    });
  }

  async #getStatus(endpoint: string): Promise<Seen> {
    try {
      const request = etcdserverpb.StatusRequest.create();
      const status = await this.callAt(endpoint, Status, request).catch(async (error: unknown) => {
        if (!(error instanceof ClientError && error.isFromLearner)) throw error;
        return withEndpoint(await this.#logInAtVoter(), endpoint, (caller) => this.#send(caller, Status, request));
      });
      return { endpoint, status, failure: undefined };
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      return { endpoint: undefined, status: undefined, failure: formatUpstreamError(error) };
    }
  }

  /** A learner rejects logins, but accepts the token of another member. @throws {ClientError} */
  async #logInAtVoter(): Promise<ConnectOptions> {
    const { credentials } = this.#connect.clientOptions;
    if (credentials === undefined || !("user" in credentials)) return this.#connect;
    const request = etcdserverpb.AuthenticateRequest.create({ name: credentials.user, password: credentials.password });
    const { token } = await this.call(Authenticate, request).catch((error: Error) => {
      if (error.message !== etcdErrors.AuthNotEnabled.message) throw error;
      return { token: "" };
    });
    return { ...this.#connect, clientOptions: { ...this.#connect.clientOptions, credentials: { token } } };
  }

  /** @throws {Error} if the member does not report these facts */
  async getProcessInfo({ endpoint, shown }: Pick<MemberReport, "endpoint" | "shown">): Promise<ProcessInfo> {
    if (endpoint === undefined) throw new Error(`${shown} does not respond`);
    const metrics = await readMetrics(...this.#http(endpoint));
    const startedAtSeconds = metrics.get("process_start_time_seconds");
    if (startedAtSeconds === undefined) throw new Error(`${shown} has no start time at /metrics`);
    const release = findRelease(metrics);
    const isRestartPending = metrics.get('etcd_server_condition{code="restart-pending"}') === 1;
    return { startedAtSeconds, isAppliance: metrics.has("nodejs_eventloop_utilization"), release, isRestartPending };
  }

  /**
   * Returns the cluster version, such as `3.7.0`.
   * @throws {Error}
   */
  async clusterVersion(endpoint: string): Promise<string> {
    const [options, timeoutMs] = this.#http(endpoint);
    const { text } = await fetchPage(options, { path: "/version", timeoutMs });
    return (JSON.parse(text) as { etcdcluster: string }).etcdcluster;
  }

  /** Whether a member that responds has a certificate with a machine ID, which only a shared CA issues. */
  async hasSharedCa(members: readonly MemberReport[]): Promise<boolean> {
    const secure = members.filter(({ clientUrls }) => clientUrls.some((url) => url.startsWith("https:")));
    const hasId = async (endpoint: string): Promise<boolean> => {
      const [options, timeoutMs] = this.#http(endpoint);
      const page = await fetchPage(options, { path: "/version", timeoutMs }).catch(() => undefined);
      return page?.certificate?.machineId !== undefined;
    };
    return (await Promise.all(secure.flatMap(({ endpoint }) => endpoint ?? []).map(hasId))).includes(true);
  }

  /** Metrics of the member by name, with their labels. @throws {Error} */
  getMetrics(endpoint: string): ReturnType<typeof readMetrics> {
    return readMetrics(...this.#http(endpoint));
  }

  async getHttpStatus(endpoint: string, path: string): Promise<number> {
    const [clientOptions, timeoutMs] = this.#http(endpoint);
    return (await fetchPage(clientOptions, { path, timeoutMs })).status;
  }

  #http(endpoint: string): Parameters<typeof readMetrics> {
    const { clientOptions, options } = this.#connect;
    return [{ ...clientOptions, endpoints: [endpoint] }, options.timeoutMs || 5_000];
  }

  /** The members that respond to this machine or are connected to the leader. @throws {Error} without a leader */
  async selectAlive(members: readonly MemberReport[]): Promise<MemberReport[]> {
    if (members.every(({ status }) => status !== undefined)) return [...members];
    const endpoint = findLeader(members)?.endpoint;
    if (endpoint === undefined) throw new AdminError("cannot tell which members are dead: no leader responds");
    const active = [...(await this.getMetrics(endpoint))].filter(
      ([key, value]) => key.startsWith("etcd_network_active_peers{") && value === 1,
    );
    const isConnected = (id: bigint) => active.some(([key]) => key.includes(`Remote="${id.toString(16)}"`));
    return members.filter(({ id, status }) => status !== undefined || isConnected(id));
  }

  /** This also appends a log entry. Upstream 3.6, started from a snapshot, reports nothing as applied until then. */
  async listAlarms(): Promise<readonly etcdserverpb.AlarmMember[]> {
    return (await this.call(Alarm, etcdserverpb.AlarmRequest.create({ action: etcdserverpb.AlarmAction.GET }))).alarms;
  }

  /**
   * Waits until all members are healthy and caught up.
   * @param except - Members that need not be healthy.
   * @throws {AdminError} on timeout, with the remaining problems
   */
  async waitUntilHealthy(
    timeoutMs: number,
    except: (member: MemberReport) => boolean = () => false,
  ): Promise<readonly MemberReport[]> {
    return pollUntil({
      what: "all members to be healthy and caught up",
      timeoutMs,
      poll: async () => {
        const members = await this.members();
        const needed = members.filter((member) => !except(member));
        const outages = listOutages(needed);
        const problems = outages.length > 0 ? outages : listProblems(needed, await this.listAlarms());
        if (problems.length > 0) throw new Error(problems.join("; "));
        return members;
      },
    });
  }

  /** A member disarms the CORRUPT alarm that it has raised for its own data, but cannot once it has been removed. */
  async disarmRemoved(): Promise<void> {
    const { AlarmAction, AlarmRequest, AlarmType } = etcdserverpb;
    for (const { memberId, alarm } of await this.listAlarms()) {
      // ID 0 stands for the whole cluster.
      if (alarm !== AlarmType.CORRUPT || memberId === 0n) continue;
      if ((await this.members()).some(({ id }) => id === memberId)) continue;
      await this.call(Alarm, AlarmRequest.create({ action: AlarmAction.DEACTIVATE, memberId, alarm }));
    }
  }

  /** Waits until the start time of the member's process differs from `startedAtSeconds`. @throws {AdminError} */
  waitForRestart(member: MemberReport, startedAtSeconds: number, timeoutMs: number): Promise<ProcessInfo> {
    return pollUntil({
      what: `${member.shown} to come back`,
      timeoutMs,
      poll: async () => {
        const facts = await this.getProcessInfo(member);
        if (facts.startedAtSeconds === startedAtSeconds) throw new Error("it has not been restarted yet");
        return facts;
      },
    });
  }

  /** Transfers leadership to another voter. @returns the new leader */
  async transferLeadership(from: MemberReport, members: readonly MemberReport[]): Promise<MemberReport> {
    const others = members.filter(({ id, isLearner }) => id !== from.id && !isLearner);
    const [to] = others.toSorted((a, b) => appliedOf(b) - appliedOf(a));
    if (to === undefined) throw new AdminError("there is no other voter");
    return pollUntil({
      what: `leadership to move away from ${from.shown}`,
      timeoutMs: 30_000,
      poll: async () => {
        const present = await this.members();
        const leader = findLeader(present);
        if (leader !== undefined && leader.id !== from.id) return leader;
        const request = etcdserverpb.MoveLeaderRequest.create({ targetId: to.id });
        await this.callAt(from.endpoint!, MoveLeader, request);
        return undefined;
      },
    });
  }

  /** @returns the revision at which these voters have the same data @throws {AdminError} if their data differ */
  requireSameData(voters: readonly MemberReport[], timeoutMs: number): Promise<number> {
    const name = (some: readonly MemberReport[]) => some.map(({ shown }) => shown).join(" and ");
    const refresh = async (one: MemberReport) => ({
      ...one,
      status: await this.callAt(one.endpoint!, Status, etcdserverpb.StatusRequest.create()),
    });
    return pollUntil({
      what: `${name(voters)} to report their hashes`,
      timeoutMs,
      poll: async () => {
        // Each attempt chooses its own revision, because a compaction may have removed the previous one.
        const { revision, hashes } = await fetchHashes(this.#connect, await Promise.all(voters.map(refresh)));
        const { differing, isComplete } = judgeHashes(hashes, hashes.length);
        if (differing.length > 0)
          throw new AdminError(`${name(differing)} have different data at revision ${revision}: see etcdctl doctor`);
        if (isComplete) return revision;
        throw hashes.find(({ error }) => error)?.error ?? new Error("their compact revisions differ");
      },
    });
  }
}

function formatRequest(request: unknown): string {
  return JSON.stringify(request, (_, value: unknown) => (typeof value === "bigint" ? value.toString(16) : value));
}

type Seen = Pick<MemberReport, "endpoint" | "status" | "failure">;

const appliedOf = ({ status }: MemberReport) => status?.raftAppliedIndex ?? 0;
