import { Election as ClusterElection, ElectionError } from "../core/index.ts";
import { toBuffer } from "./bytes.ts";
import type { Calls } from "./calls.ts";
import { callOptionNames, rejectUnknown } from "./check-options.ts";
import { decodeKeyValue, toKeyValue } from "./key-value.ts";
import type { HeldLease, Leases } from "./lease.ts";
import type { Election, Leadership, LockOptions } from "./lease-types.ts";
import type { Owner } from "./owner.ts";
import { runAsOwner } from "./run-as-owner.ts";
import { publicError } from "./translate-error.ts";
import type { Bytes, CallOptions, KeyValue } from "./types.ts";
import { waitForOwnership } from "./wait-for-ownership.ts";

/** See `Election` in lease-types.ts. */
export class NamedElection implements Election {
  readonly name: string;
  readonly #parts: { readonly calls: Calls; readonly leases: Leases };

  /** @throws {TypeError} */
  constructor(parts: { readonly calls: Calls; readonly leases: Leases }, name: string) {
    if (typeof name !== "string" || name === "") {
      throw new TypeError(`Invalid election name ${JSON.stringify(name)}; expected a non-empty string`);
    }
    this.name = name;
    this.#parts = parts;
  }

  async campaign(value: Bytes, options: LockOptions = {}): Promise<Owner> {
    const proclaimed = toBuffer(value, "value");
    const join = async ({ session }: HeldLease, signal: AbortSignal) => {
      const election = new ClusterElection(session, this.name);
      await election.campaign(proclaimed, { signal, failsOnStall: true });
      return { key: election.key, revision: election.revision };
    };
    const what = `leadership of ${JSON.stringify(this.name)}`;
    return (await waitForOwnership({ ...this.#parts, join, what }, options))!;
  }

  async lead<T>(
    value: Bytes,
    run: (signal: AbortSignal, leadership: Leadership) => T | Promise<T>,
    options: LockOptions = {},
  ): Promise<T> {
    return runAsOwner(await this.campaign(value, options), run, options.signal);
  }

  async leader(options: CallOptions = {}): Promise<KeyValue | undefined> {
    rejectUnknown(options, callOptionNames);
    const { calls } = this.#parts;
    const response = await calls.run((limit) => this.#asObserver().leader(limit).catch(undefinedWithoutLeader), {
      ...options,
      isRepeatable: true,
    });
    return toKeyValue(response?.kvs[0]);
  }

  async *observe(options: Pick<CallOptions, "signal"> = {}): AsyncGenerator<KeyValue, undefined, void> {
    rejectUnknown(options, ["signal"]);
    const { signal } = options;
    try {
      for await (const { kvs } of this.#asObserver().observe({ signal })) yield decodeKeyValue(kvs[0]!);
      return undefined;
    } catch (error) {
      throw publicError(error, { isRepeatable: true, signal });
    }
  }

  #asObserver(): ClusterElection {
    return new ClusterElection({ client: this.#parts.calls.cluster, leaseId: 0n }, this.name);
  }
}

function undefinedWithoutLeader(error: unknown): undefined {
  if (!(error instanceof ElectionError)) throw error;
}
