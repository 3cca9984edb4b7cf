import { formatHexId } from "../../platform/base/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { abortWith } from "./abort-with.ts";
import type { Alarm, Maintenance, MemberCallOptions, MemberStatus } from "./admin-types.ts";
import type { Calls } from "./calls.ts";
import { callOptionNames, rejectUnknown } from "./check-options.ts";
import { EtcdError } from "./error.ts";
import { parseMemberId } from "./members.ts";
import { publicError } from "./translate-error.ts";
import type { CallOptions } from "./types.ts";

const { Compact } = services["etcdserverpb.KV"];
const { Alarm: AlarmMethod, Defragment, MoveLeader, Status } = services["etcdserverpb.Maintenance"];
const { AlarmAction, AlarmRequest, AlarmType, CompactionRequest, DefragmentRequest, MoveLeaderRequest, StatusRequest } =
  etcdserverpb;

const unlimited = { timeoutMs: Number.POSITIVE_INFINITY } as const;

/** How to reach single members. */
interface MemberAccess {
  readonly calls: Calls;
  readonly endpoints: readonly string[];
  /** Connects to this member only. The caller must close the connection. @throws {TypeError} */
  connect(endpoint: string): Calls;
}

export class ClusterMaintenance implements Maintenance {
  readonly #access: MemberAccess;

  constructor(access: MemberAccess) {
    this.#access = access;
  }

  status(options: MemberCallOptions = {}): Promise<MemberStatus> {
    return this.#withEndpoint(options, async (calls) =>
      toMemberStatus(await calls.unary(Status, StatusRequest.create(), options, ["endpoint"])),
    );
  }

  async compact(revision: number, options?: CallOptions): Promise<void> {
    const request = CompactionRequest.create({ revision: BigInt(revision), physical: true });
    await this.#access.calls.unary(Compact, request, options);
  }

  async defragment(options: MemberCallOptions = {}): Promise<void> {
    const request = DefragmentRequest.create();
    await this.#withEndpoint(options, (calls) =>
      calls.unary(Defragment, request, { ...unlimited, ...options }, ["endpoint"]),
    );
  }

  async *snapshot(options: MemberCallOptions = {}): AsyncGenerator<Uint8Array, undefined, void> {
    rejectUnknown(options, ["endpoint", ...callOptionNames]);
    const { endpoint, signal, timeoutMs = unlimited.timeoutMs } = options;
    const calls = endpoint === undefined ? this.#access.calls : this.#access.connect(endpoint);
    try {
      for await (const { blob } of calls.cluster.snapshot({ signal, timeoutMs })) yield blob;
    } catch (error) {
      throw publicError(error, { isRepeatable: true, signal });
    } finally {
      if (calls !== this.#access.calls) calls.cluster.close();
    }
    return undefined;
  }

  async alarms(options?: CallOptions): Promise<readonly Alarm[]> {
    const request = AlarmRequest.create({ action: AlarmAction.GET });
    const { alarms } = await this.#access.calls.unary(AlarmMethod, request, options);
    return alarms.map(({ alarm, memberId }) => ({
      memberId: formatHexId(memberId),
      kind: alarm === AlarmType.CORRUPT ? "corrupt" : "no space",
    }));
  }

  async disarm(options?: CallOptions): Promise<void> {
    const { calls } = this.#access;
    const get = AlarmRequest.create({ action: AlarmAction.GET });
    const { alarms } = await calls.unary(AlarmMethod, get, options);
    for (const { alarm, memberId } of alarms) {
      const request = AlarmRequest.create({ action: AlarmAction.DEACTIVATE, alarm, memberId });
      await calls.unary(AlarmMethod, request, options);
    }
  }

  /** Only the leader can transfer leadership. */
  async moveLeader(to: string, options: CallOptions = {}): Promise<void> {
    rejectUnknown(options, callOptionNames);
    const request = MoveLeaderRequest.create({ targetId: parseMemberId(to) });
    const endpoint = await this.#leaderEndpoint(options);
    await this.#withEndpoint({ endpoint }, (calls) => calls.unary(MoveLeader, request, options));
  }

  /** Queries all endpoints concurrently, as those that are down take the full timeout. */
  async #leaderEndpoint(options: CallOptions): Promise<string> {
    const { endpoints } = this.#access;
    const found = new AbortController();
    abortWith(found, options.signal);
    const notLeader = Symbol();
    const queries = endpoints.map((endpoint) =>
      this.#withEndpoint({ endpoint }, async (calls) => {
        const limits = { ...options, signal: found.signal };
        const { header, leader } = await calls.unary(Status, StatusRequest.create(), limits);
        if (header?.memberId !== leader) throw notLeader;
        return endpoint;
      }),
    );
    try {
      return await Promise.any(queries);
    } catch (error) {
      const failure = (error as AggregateError).errors.find((one) => one !== notLeader);
      if (failure !== undefined) throw failure;
      const message = `none of these endpoints is the leader: ${endpoints.join(", ")}`;
      throw new EtcdError(message, { code: "FAILED_PRECONDITION", retry: "useless" });
    } finally {
      found.abort();
    }
  }

  async #withEndpoint<T>(
    { endpoint }: { readonly endpoint?: string | undefined },
    run: (calls: Calls) => Promise<T>,
  ): Promise<T> {
    if (endpoint === undefined) return run(this.#access.calls);
    const calls = this.#access.connect(endpoint);
    try {
      return await run(calls);
    } finally {
      calls.cluster.close();
    }
  }
}

function toMemberStatus(response: etcdserverpb.StatusResponse): MemberStatus {
  return {
    memberId: formatHexId(response.header?.memberId ?? 0n),
    leaderId: response.leader === 0n ? undefined : formatHexId(response.leader),
    isLearner: response.isLearner,
    version: response.version,
    revision: response.header?.revision ?? 0,
    storeBytes: response.dbSize,
    usedBytes: response.dbSizeInUse,
    raftTerm: response.raftTerm,
    raftIndex: response.raftIndex,
    appliedIndex: response.raftAppliedIndex,
    errors: response.errors,
  };
}
