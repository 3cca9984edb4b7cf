// What happens to the data and to authentication between rounds.
import { randomBytes } from "node:crypto";
import { etcdserverpb, type MethodDescriptor, services } from "../../src/wire/protobuf/index.ts";
import type { Cluster } from "../support/cluster/cluster.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { largeKeys, prefixRange, root, scratchPrefix, smallKeys } from "./heavy/plan.ts";

const { PutRequest, RequestOp } = etcdserverpb;
const { Compact, DeleteRange, Range, Txn } = services["etcdserverpb.KV"];
const { AuthDisable, AuthEnable, Authenticate, RoleAdd, UserAdd, UserGrantRole } = services["etcdserverpb.Auth"];

export class Admin {
  /** Root's token, while authentication is enabled. */
  metadata: Readonly<Record<string, string>> = {};
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async fill(): Promise<void> {
    for (const { prefix, count, valueBytes } of [largeKeys, smallKeys]) {
      const perTxn = Math.min(100, 1_000_000 / valueBytes);
      for (let first = 0; first < count; first += perTxn) {
        const success = Array.from({ length: perTxn }, (_, n) => {
          const fields = { key: Buffer.from(`${prefix}${first + n}`), value: randomBytes(valueBytes) };
          return RequestOp.create({ requestPut: PutRequest.create(fields) });
        });
        await this.#send(Txn, { success });
      }
    }
    await this.#send(RoleAdd, { name: root.name });
    await this.#send(UserAdd, root);
    await this.#send(UserGrantRole, { user: root.name, role: root.name });
  }

  async setAuthentication(isEnabled: boolean): Promise<void> {
    await this.#send(isEnabled ? AuthEnable : AuthDisable, {});
    this.metadata = isEnabled ? { token: (await this.#send(Authenticate, root)).token } : {};
    // After a linearizable read, a member has applied the change.
    for (const member of this.#cluster.members) await this.#send(Range, { key: Buffer.from("none") }, member);
  }

  /** Every change of the leader starts a term. */
  async term(): Promise<number> {
    return Number((await this.#send(Range, { key: Buffer.from("none") })).header!.raftTerm);
  }

  async revision(): Promise<number> {
    return (await this.#send(Range, { key: Buffer.from("none") })).header!.revision;
  }

  async removeScratch(): Promise<void> {
    await this.#send(DeleteRange, prefixRange(scratchPrefix));
  }

  /** It fails if a heavy client has compacted further. */
  async compact(revision: number): Promise<void> {
    const request = Compact.request.create({ revision: BigInt(revision), physical: true });
    await this.#cluster.members[0]!.client.call(Compact, request, { metadata: this.metadata });
  }

  #send<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    fields: Partial<Request>,
    { client } = this.#cluster.members[0]!,
  ): Promise<Response> {
    return eventually(method.name, () =>
      client.request(method, method.request.create(fields), { metadata: this.metadata }),
    );
  }
}
