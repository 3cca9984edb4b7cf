// Sends every request to both servers at the same time and compares the responses.
import assert from "node:assert/strict";
import { etcdserverpb, type MethodDescriptor, services } from "../../src/wire/protobuf/index.ts";
import { GrpcClient, type GrpcResult } from "../support/grpc-client.ts";
import { type PlainMessage, plainOf } from "../support/plain-message.ts";
import { hideKnownDifferences } from "./known-differences.ts";
import type { Revisions } from "./random-requests.ts";

const { KV, Lease, Maintenance } = {
  KV: services["etcdserverpb.KV"],
  Lease: services["etcdserverpb.Lease"],
  Maintenance: services["etcdserverpb.Maintenance"],
};

/** Journal entries that a failure message shows. */
const journalShownMax = 60;

/** The servers to compare: whatever listens at the endpoints. */
export interface Compared {
  readonly subject: { readonly endpoint: string };
  readonly upstream: { readonly endpoint: string };
  /**
   * The subject's keys have a prefix in its store. That changes hashes. And a deletion without an end gets one, with
   * which upstream etcd refuses to change the same key twice in a transaction; without an end it does not notice.
   */
  readonly isNamespaced?: boolean;
  /**
   * An upstream proxy turns the codes of most errors into "unknown", and serves serializable reads from an outdated
   * cache.
   */
  readonly isUpstreamProxied?: boolean;
}

/** One server, whose responses go to a transcript that the caller compares. */
interface Transcribed {
  readonly subject: { readonly endpoint: string };
  readonly transcript: Transcript;
}

export interface Transcript {
  request(line: string): void;
  /** Everything that is compared if there are two servers. */
  response(rpc: string, response: GrpcResult): void;
}

export class Lockstep {
  readonly subject: GrpcClient;
  /** The subject itself if there is only one server. */
  readonly upstream: GrpcClient;
  /** One for each server: the subject is the first, and upstream etcd the last. */
  readonly clients: readonly GrpcClient[];
  readonly transcript: Transcript | undefined;
  readonly deps: Revisions = { revision: 1, compacted: 0 };
  #journal: string[] = [];
  /** Upstream etcd's database may still contain compacted data, which a hash would include. */
  #isRemovalPending = false;

  readonly #isNamespaced: boolean;
  readonly #isUpstreamProxied: boolean;

  constructor(servers: Compared | Transcribed) {
    const pair = "upstream" in servers ? servers : undefined;
    this.#isNamespaced = pair?.isNamespaced === true;
    this.#isUpstreamProxied = pair?.isUpstreamProxied === true;
    this.transcript = "transcript" in servers ? servers.transcript : undefined;
    this.subject = new GrpcClient(servers.subject.endpoint);
    this.upstream = pair === undefined ? this.subject : new GrpcClient(pair.upstream.endpoint);
    this.clients = pair === undefined ? [this.subject] : [this.subject, this.upstream];
  }

  close(): void {
    for (const client of this.clients) client.close();
  }

  /** Requests since the last reset, one per line. */
  get journal(): string {
    return this.#journal.slice(-journalShownMax).join("\n");
  }

  note(what: string, detail: PlainMessage): void {
    const line = `${what} ${JSON.stringify(detail)}`;
    this.#journal.push(line);
    this.transcript?.request(line);
  }

  /** Deletes every key and lease, so that sequences are independent except for the revision. */
  async reset(): Promise<void> {
    const all = { key: Buffer.from([0]), rangeEnd: Buffer.from([0]) };
    await this.call(KV.DeleteRange, etcdserverpb.DeleteRangeRequest.create(all));
    const leases = await this.call(Lease.LeaseLeases, etcdserverpb.LeaseLeasesRequest.create());
    if ("message" in leases && Array.isArray(leases.message.leases)) {
      for (const { ID } of leases.message.leases as PlainMessage[]) {
        await this.call(Lease.LeaseRevoke, etcdserverpb.LeaseRevokeRequest.create({ id: BigInt(String(ID)) }));
      }
    }
    this.#journal = [];
  }

  /** @throws {assert.AssertionError} If the responses differ. */
  async call<Request, Response>(method: MethodDescriptor<Request, Response>, request: Request): Promise<GrpcResult> {
    this.note(method.name, plainOf(method.request, request));
    const responses = await Promise.all(this.clients.map((client) => client.call(method, request)));
    return this.compare(method.path, responses);
  }

  /** Takes one response for each of `clients`, and returns that of upstream etcd. */
  compare(rpc: string, responses: readonly GrpcResult[]): GrpcResult {
    const [subject, reference] = [responses[0]!, responses.at(-1)!];
    this.transcript?.response(rpc, subject);
    const [own, upstream] = [subject, reference].map((response) => {
      if ("message" in response || !this.#isUpstreamProxied) return shown(rpc, response);
      return { ...response, code: 0 };
    });
    assert.deepEqual(own, upstream, rpc);
    if (!("message" in reference)) return reference;
    const header = reference.message.header as PlainMessage | undefined;
    this.deps.revision = Math.max(this.deps.revision, Number(header?.revision ?? 0));
    return reference;
  }

  async range(request: etcdserverpb.RangeRequest): Promise<void> {
    const serializable = request.serializable && !this.#isUpstreamProxied;
    await this.call(KV.Range, etcdserverpb.RangeRequest.create({ ...request, serializable }));
  }

  async txn(request: etcdserverpb.TxnRequest): Promise<void> {
    if (!this.#isNamespaced || !deletesWithoutEnd(request)) await this.call(KV.Txn, request);
  }

  async put(key: Buffer, value: Buffer): Promise<number> {
    await this.call(KV.Put, etcdserverpb.PutRequest.create({ key, value }));
    return this.deps.revision;
  }

  async compact(request: etcdserverpb.CompactionRequest): Promise<void> {
    const response = await this.call(KV.Compact, request);
    if (!("message" in response)) return;
    this.deps.compacted = Number(request.revision);
    this.#isRemovalPending = !request.physical;
  }

  /**
   * Upstream etcd's hash includes compacted data until it is removed and committed, if no key lives at that revision,
   * so this must be done first. A physical compaction of the same revision is rejected, but only after the previous one
   * has finished; a defragmentation would not wait for one that has not started yet.
   */
  async hash(request: etcdserverpb.HashKVRequest): Promise<void> {
    if (this.#isNamespaced) return;
    if (this.#isRemovalPending) {
      const revision = BigInt(this.deps.compacted);
      await this.call(KV.Compact, etcdserverpb.CompactionRequest.create({ revision, physical: true }));
      this.#isRemovalPending = false;
    }
    await this.call(Maintenance.HashKV, request);
  }

  /** A lease is renewed on a stream, from which one response is read. */
  async keepAlive(request: etcdserverpb.LeaseKeepAliveRequest): Promise<void> {
    this.note("LeaseKeepAlive", plainOf(etcdserverpb.LeaseKeepAliveRequest, request));
    const responses = await Promise.all(
      this.clients.map(async (client) => {
        const stream = client.stream(Lease.LeaseKeepAlive);
        stream.send(request);
        const response = await stream.next();
        stream.close();
        return response;
      }),
    );
    this.compare(Lease.LeaseKeepAlive.path, responses);
  }

  /** The same keys, versions, leases and history, whatever was requested before. */
  async compareState(): Promise<void> {
    const { deps } = this;
    const all = { key: Buffer.from([0]), rangeEnd: Buffer.from([0]) };
    await this.call(KV.Range, etcdserverpb.RangeRequest.create(all));
    await this.call(Lease.LeaseLeases, etcdserverpb.LeaseLeasesRequest.create());
    await this.call(Maintenance.Status, etcdserverpb.StatusRequest.create());
    for (const revision of [deps.revision, deps.revision - 2, deps.revision - 7]) {
      if (revision <= deps.compacted) continue;
      await this.hash(etcdserverpb.HashKVRequest.create({ revision: BigInt(revision) }));
    }
  }
}

function shown(rpc: string, response: GrpcResult): GrpcResult {
  return "message" in response ? { message: hideKnownDifferences(rpc, response.message) } : response;
}

function deletesWithoutEnd({ success, failure }: etcdserverpb.TxnRequest): boolean {
  return [...success, ...failure].some(
    ({ requestDeleteRange, requestTxn }) =>
      requestDeleteRange?.rangeEnd.equals(Buffer.from([0])) === true ||
      (requestTxn !== undefined && deletesWithoutEnd(requestTxn)),
  );
}
