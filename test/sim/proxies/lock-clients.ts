import { ClientError, Status } from "../../../src/client/light/index.ts";
import { etcdserverpb, services, v3electionpb, v3lockpb } from "../../../src/wire/protobuf/index.ts";
import { chance } from "../world/dice.ts";
import type { Route } from "./route.ts";

const { Lock } = services["v3lockpb.Lock"];
const { Campaign } = services["v3electionpb.Election"];
const { LeaseGrant, LeaseRevoke } = services["etcdserverpb.Lease"];
const options = { timeoutMs: 9_000 };

/** A lock or an election, for which clients compete with the RPCs and with the library. */
export class Contest {
  readonly #name: "/lock" | "/election";
  /** The clients that consider themselves its holder, unless their signal has aborted. */
  readonly #holders = new Set<{ readonly who: string; readonly lost: AbortSignal | undefined }>();

  constructor(name: "/lock" | "/election") {
    this.#name = name;
  }

  /** Repeats a failed call with the same lease, as applications do. The lease outlasts the run. */
  async runByRpc(route: Route): Promise<void> {
    const { client, world } = route;
    const grant = etcdserverpb.LeaseGrantRequest.create({ ttl: 3_600n });
    const { id } = await route.retry(() => client.unary(LeaseGrant, grant, options));
    const request = { name: Buffer.from(this.#name), lease: id };
    let attempts = 0;
    await route.retry(async () => {
      if (++attempts === 2 && route.name !== "direct") world.count("Lock or Campaign repeated");
      if (this.#name === "/lock") await client.unary(Lock, v3lockpb.LockRequest.create(request));
      else await client.unary(Campaign, v3electionpb.CampaignRequest.create(request));
    });
    await this.#hold(route, undefined);
    await route.retry(() =>
      client.unary(LeaseRevoke, etcdserverpb.LeaseRevokeRequest.create({ id }), options).catch((error: unknown) => {
        if (!(error instanceof ClientError && error.code === Status.notFound)) throw error;
      }),
    );
  }

  async runByLibrary(route: Route): Promise<void> {
    const { library, world } = route;
    const lease = { ttlSeconds: 10 };
    const acquiring =
      this.#name === "/lock" ? library.lock(this.#name, lease) : library.election(this.#name).campaign("", lease);
    await using owner = await acquiring.catch((error: { code?: string }) => {
      if (!world.allows("a write is rejected for lack of space", error.code === "NO_SPACE")) throw error;
      return undefined;
    });
    await (owner === undefined ? world.pause(100, 500) : this.#hold(route, owner.lost));
  }

  async #hold({ world, name }: Route, lost: AbortSignal | undefined): Promise<void> {
    const holder = { who: `${name} ${lost === undefined ? "RPC" : "library"}`, lost };
    this.#holders.add(holder);
    const current = [...this.#holders].filter((one) => one.lost?.aborted !== true).map(({ who }) => who);
    world.trace.add(`${holder.who} holds ${this.#name}`);
    world.check(current.length <= 1, "one holder per lock and election", `${this.#name}: ${current.join(" and ")}`);
    await world.pause(10, chance(world.random, 500) ? 500 : 7_000);
    this.#holders.delete(holder);
  }
}
