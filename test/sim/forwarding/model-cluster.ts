// Three members without raft or a store, which behave like upstream etcd towards a proxy and count what it asks for.
import { Turns } from "../../../src/platform/base/index.ts";
import {
  createGrpcServer,
  type ServerCall,
  StatusCode,
  StatusError,
  streaming,
  unary,
} from "../../../src/wire/grpc/index.ts";
import { etcdserverpb, mvccpb, services } from "../../../src/wire/protobuf/index.ts";
import type { Change } from "../../support/history/records.ts";
import { memberUrls } from "../proxies/members.ts";
import { fewStreamsMax } from "../proxies/plan.ts";
import type { Process, World } from "../proxies/world.ts";
import { pick } from "../world/dice.ts";
import { ModelWatches } from "./model-watches.ts";
import type { User, WatchKind } from "./program.ts";

const { Put, Range } = services["etcdserverpb.KV"];
const { Watch } = services["etcdserverpb.Watch"];
const { LeaseKeepAlive } = services["etcdserverpb.Lease"];
const { MemberList } = services["etcdserverpb.Cluster"];
const { Status } = services["etcdserverpb.Maintenance"];
const { Observe } = services["v3electionpb.Election"];

const clusterId = 7n;
export const deniedText = "etcdserver: permission denied";
export const expiredText = "etcdserver: invalid auth token";

interface ModelMember {
  readonly id: bigint;
  readonly url: string;
  /** How long after the others it applies a revision. */
  readonly lagMs: number;
  readonly streams: Set<ModelWatches>;
  revision: number;
  process?: Process;
  hasNoLeader?: boolean;
}

export class ModelCluster {
  /** The changes of each revision. A revert replaces the array. */
  readonly histories = new Map<bigint, (readonly Change[] | undefined)[]>([[clusterId, [undefined, undefined]]]);
  readonly members: readonly ModelMember[];
  /** The requests that members have had on watch streams. */
  readonly charges = { creations: [] as WatchKind[], progress: 0 };
  compactRevision = 0;
  hasTokenExpired = false;
  isReverted = false;
  #historyBeforeRevert: (readonly Change[] | undefined)[] | undefined;
  readonly #world: World;
  readonly #version: string;

  constructor(world: World, version: "3.4.23" | "3.7.5") {
    this.#world = world;
    this.#version = version;
    this.members = memberUrls.map((url, n) => {
      return { id: BigInt(n + 1), url, lagMs: pick(world.random, [0, 2, 30]), streams: new Set(), revision: 1 };
    });
    for (const member of this.members) this.start(member);
  }

  get hasOrderedProgress(): boolean {
    return this.#version !== "3.4.23";
  }

  get history(): (readonly Change[] | undefined)[] {
    return this.histories.get(clusterId)!;
  }

  get revision(): number {
    return this.history.length - 1;
  }

  /** The history that a response at this revision is from. A slow client may read it only after a revert. */
  findHistory(revision: number): (readonly Change[] | undefined)[] {
    return revision > this.revision ? (this.#historyBeforeRevert ?? this.history) : this.history;
  }

  listWatches(member?: ModelMember): WatchKind[] {
    const streams = (member === undefined ? this.members : [member]).flatMap((one) => [...one.streams]);
    return streams.flatMap(({ watchers }) => [...watchers.values()].map(({ request }) => request));
  }

  findBusiest(): ModelMember {
    return this.members.toSorted((a, b) => this.listWatches(b).length - this.listWatches(a).length)[0]!;
  }

  write(changes: readonly Change[]): number {
    const revision = this.history.push(changes) - 1;
    for (const member of this.members) member.process?.clock.after(member.lagMs, () => this.#apply(member, revision));
    return revision;
  }

  /** The revision that every running member has applied. */
  get appliedRevision(): number {
    return Math.min(...this.members.flatMap(({ process, revision }) => (process ? revision : [])));
  }

  compact(): void {
    this.compactRevision = this.appliedRevision;
  }

  crash(member: ModelMember): void {
    member.process?.incarnation.end();
    delete member.process;
    member.streams.clear();
    this.#world.streams.sweep();
  }

  /** Restarts all members at their first revision, with the same cluster ID. */
  revert(): void {
    for (const member of this.members) this.crash(member);
    this.#historyBeforeRevert = this.history;
    this.histories.set(clusterId, this.history.slice(0, 2));
    this.compactRevision = 0;
    this.isReverted = true;
    for (const member of this.members) this.start(member);
  }

  start(member: ModelMember): void {
    const process = this.#world.startProcess();
    const { clock, incarnation, onInternalError } = process;
    const header = () =>
      etcdserverpb.ResponseHeader.create({ clusterId, memberId: member.id, revision: member.revision });
    const catchUp = async (revision: number) => {
      while (revision > 0 && this.members.filter((one) => one.hasNoLeader).length > 1) await incarnation.sleep(10);
      if (member.revision < revision) await incarnation.sleep(member.lagMs + 0.1);
      return { header: header() };
    };
    const members = this.members.map(({ id, url }) =>
      etcdserverpb.Member.create({ id, name: `m${id}`, clientUrls: [url] }),
    );
    const logger = this.#world.createLogger(`m${member.id}`);
    const limits = this.#world.has("few streams") ? { maxConcurrentStreams: fewStreamsMax } : {};
    const server = createGrpcServer({ clock, logger, onInternalError, turns: new Turns(clock), ...limits }).addService([
      unary(Status, () =>
        Status.response.create({ header: header(), version: this.#version, leader: member.hasNoLeader ? 0n : 1n }),
      ),
      unary(MemberList, async ({ linearizable }) =>
        MemberList.response.create({
          ...(await catchUp(linearizable && this.hasOrderedProgress ? this.revision : 0)),
          members,
        }),
      ),
      unary(Range, async ({ serializable }) => Range.response.create(await catchUp(serializable ? 0 : this.revision))),
      unary(Put, async ({ key }) => Put.response.create(await catchUp(this.write([{ key: `${key}`, value: "" }])))),
      streaming(Watch, (call) => this.#openWatches(member, call, header)),
      streaming(LeaseKeepAlive, (call) => {
        call.onMessage(({ id }) => {
          if (userOf(call) === "stranger") call.fail(new StatusError(StatusCode.permissionDenied, deniedText));
          else call.send(LeaseKeepAlive.response.create({ header: header(), id, ttl: 60n }));
        });
        call.onEnd(() => call.end());
      }),
      streaming(Observe, (call) => {
        call.onMessage(() => call.send(Observe.response.create({ header: header(), kv: mvccpb.KeyValue.create() })));
        call.onEnd(() => {});
      }),
    ]);
    Object.assign(member, { process, revision: this.revision });
    this.#world.streams.listeners.set(member.url, { process: incarnation, accept: (socket) => server.accept(socket) });
  }

  #apply(member: ModelMember, revision: number): void {
    member.revision = Math.max(member.revision, revision);
    for (const stream of member.streams) stream.onApplied();
  }

  #openWatches(
    member: ModelMember,
    call: ConstructorParameters<typeof ModelWatches>[0],
    header: () => etcdserverpb.ResponseHeader,
  ): void {
    const cluster = this;
    const stream = new ModelWatches(call, {
      history: this.history,
      hasOrderedProgress: this.hasOrderedProgress,
      get revision() {
        return member.revision;
      },
      get compactRevision() {
        return cluster.compactRevision;
      },
      header,
      log: (line) => this.#world.trace.add(`m${member.id} ${line}`),
      after: (delayMs, run) => void member.process!.clock.after(delayMs, run),
      admit: ({ createRequest, progressRequest }) => {
        if (progressRequest !== undefined) this.charges.progress++;
        if (createRequest === undefined) return undefined;
        const user = userOf(call);
        this.charges.creations.push(createRequest);
        if (user === "expiring" && this.hasTokenExpired) return expiredText;
        return user === "stranger" || (user === "partial" && !createRequest.key.includes("common/"))
          ? deniedText
          : undefined;
      },
      record: (cause) => this.#world.record(cause),
    });
    member.streams.add(stream);
    call.onOver(() => member.streams.delete(stream));
  }
}

function userOf({ metadata }: ServerCall): User {
  return metadata.get("token") as User;
}
