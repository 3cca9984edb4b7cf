// A client with keys and leases of its own, and the model of what it has been acknowledged.
import { writeFileSync } from "node:fs";
import type { Client } from "../../../src/client/core/index.ts";
import { ClientError, prefixRange } from "../../../src/client/light/index.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { openClient } from "./client.ts";
import { clientUrlOf } from "./cluster.ts";
import type { Story } from "./story.ts";

const { DeleteRange, Range, Txn } = services["etcdserverpb.KV"];
const { LeaseGrant, LeaseRevoke } = services["etcdserverpb.Lease"];
const { PutRequest, RequestOp } = etcdserverpb;

export interface Entry {
  readonly value: string;
  readonly lease: bigint;
}

export type Entries = Map<string, Entry>;

export class Application {
  /** What the cluster must have. A story replaces it with what a command promises. */
  model: Entries = new Map();
  readonly #story: Story;
  readonly #client: Client;
  readonly #revoked = new Set<bigint>();

  constructor(story: Story) {
    const { site, members, isSecure, login } = story;
    const pem = members[0]!.at("pki/m1-admin.pem");
    this.#story = story;
    this.#client = openClient(site, site.startProcess(), {
      endpoints: members.map(clientUrlOf),
      ...(isSecure && { tls: { caFile: members[0]!.at("pki/ca.crt"), certFile: pem, keyFile: pem } }),
      ...(login.length > 0 && { credentials: { user: "root", password: "secret" } }),
    });
  }

  /** @returns the revision */
  async put(keys: readonly string[], entry: Entry): Promise<number> {
    const [value, { lease }] = [Buffer.from(entry.value), entry];
    let revision = 0;
    for (let at = 0; at < keys.length; at += 128) {
      const puts = keys.slice(at, at + 128).map((key) => PutRequest.create({ key: Buffer.from(key), value, lease }));
      const success = puts.map((requestPut) => RequestOp.create({ requestPut }));
      revision = (await this.#call(Txn, { success })).header!.revision;
    }
    for (const key of keys) this.model.set(key, entry);
    return revision;
  }

  async deletePrefix(prefix: string): Promise<void> {
    await this.#call(DeleteRange, prefixRange(Buffer.from(prefix)));
    for (const key of this.model.keys()) if (key.startsWith(prefix)) this.model.delete(key);
  }

  async grant(id: bigint): Promise<void> {
    await this.#call(LeaseGrant, { id, ttl: 1_000_000n });
  }

  async revoke(id: bigint): Promise<void> {
    await this.#call(LeaseRevoke, { id }).catch((error: Error) => {
      if (!error.message.includes("lease not found")) throw error;
    });
    this.#revoked.add(id);
  }

  async saveSnapshot(path: string): Promise<void> {
    writeFileSync(path, Buffer.concat(await Array.fromAsync(this.#client.snapshot(), ({ blob }) => blob)));
  }

  /** The model's keys, without those whose lease has been revoked. */
  get expected(): Entries {
    return new Map([...this.model].filter(([, { lease }]) => !this.#revoked.has(lease)));
  }

  /** Compares all keys with this prefix with the model. @returns the revision */
  async check(prefix: string, rule: string): Promise<number> {
    const { kvs, header } = await this.#call(Range, prefixRange(Buffer.from(prefix)));
    const found = new Set(kvs.map(({ key, value, lease }) => `${key}=${value} lease ${lease}`));
    const wanted = new Set([...this.expected].map(([key, { value, lease }]) => `${key}=${value} lease ${lease}`));
    const [missing, extra] = [[...wanted.difference(found)], [...found.difference(wanted)]];
    const detail = `${missing.length} missing, such as ${missing[0]}; ${extra.length} unexpected, such as ${extra[0]}`;
    this.#story.site.check(missing.length + extra.length === 0, rule, detail);
    return header!.revision;
  }

  /** Repeats the request until it is acknowledged. */
  async #call<Request, Response>(
    method: Parameters<typeof Client.prototype.unary<Request, Response>>[0],
    fields: Partial<NoInfer<Request>>,
  ): Promise<Response> {
    for (;;) {
      try {
        return await this.#client.unary(method, method.request.create(fields), { timeoutMs: 10_000 });
      } catch (error) {
        if (!(error instanceof ClientError && error.isTransient)) throw error;
        await this.#story.site.loop.sleep(200);
      }
    }
  }
}
