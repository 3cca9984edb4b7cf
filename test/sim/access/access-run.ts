// Passwords and permissions change while logins, watches and observers are in flight, at members and through both
// proxies. See docs/internals/testing/simulation.md.
import { planAuth } from "../../../src/admin/auth/apply-auth.ts";
import { parseAuthFile } from "../../../src/admin/auth/auth-file.ts";
import type { Call } from "../../../src/admin/auth/steps.ts";
import type { Metadata } from "../../../src/client/light/index.ts";
import { Nemesis } from "../cluster/nemesis.ts";
import { Members, memberUrls } from "../proxies/members.ts";
import { SimulatedProxy } from "../proxies/proxy.ts";
import { password, Route } from "../proxies/route.ts";
import { World } from "../proxies/world.ts";
import { chance, pick } from "../world/dice.ts";
import { changePassword, mayRead, tryLogin } from "./logins.ts";
import { Subscriber } from "./subscriber.ts";

const election = "/app";
const target = { prefix: "/app/" };
const key = "/app/leader";
/** A member that misses this many entries gets a snapshot. */
const missedEntries = 40;
const endMsMax = 10_000;

/** The ways in which a user with a role of the same name loses the permission to read. */
const removals: Readonly<Record<string, (library: Route["library"], name: string) => Promise<unknown>>> = {
  "user deleted": ({ users }, name) => users.delete(name),
  "password changed": ({ users }, name) => users.setPassword(name, "another"),
  "role revoked": ({ users }, name) => users.revokeRole(name, name),
  "role deleted": ({ roles }, name) => roles.delete(name),
  "permission revoked": ({ roles }, name) => roles.revoke(name, target),
  "permission lowered": ({ roles }, name) => roles.grant(name, { access: "write", target }),
};

/** In each of these states, the user "keeper" may read the election. */
const keptAccess = [
  "roles: { a: [{ access: read, key: /app/ }, { access: readwrite, prefix: /app/ }], b: [] }",
  "roles: { a: [{ access: read, key: /app/ }, { access: read, prefix: /app/ }], b: [] }",
  "roles: { a: [{ access: write, prefix: /app/ }], b: [{ access: read, prefix: /app/ }] }",
  "roles: { a: [{ access: read, prefix: / }], b: [{ access: write, prefix: /app/ }] }",
]
  .map((roles) => `${roles}\nusers: { keeper: { keepPassword: true, roles: [a, b] } }`)
  .concat(
    // Between these two, the permission moves to another role while the user does.
    "roles: { a: [{ access: read, prefix: /app/ }], b: [{ access: read, prefix: /other/ }] }\nusers: { keeper: { keepPassword: true, roles: [a] } }",
    "roles: { a: [{ access: read, prefix: /other/ }], b: [{ access: read, prefix: /app/ }] }\nusers: { keeper: { keepPassword: true, roles: [b] } }",
  );

export class AccessRun {
  readonly world: World;
  readonly #members: Members;
  /** One for each member, and then those through proxies. */
  #routes: readonly Route[] = [];
  #admin!: Route;
  #writes = 0;

  constructor(seed: number) {
    const plan = { loads: ["users", "expiring tokens"] as const, snapshotEntries: 10, catchUpEntries: 5 };
    this.world = new World(seed, { plan });
    this.#members = new Members(this.world);
    // The clients of this run judge their errors themselves.
    this.world.record("outage");
  }

  run(): Promise<void> {
    return this.world.run(() => this.#story());
  }

  async #story(): Promise<void> {
    const { world } = this;
    world.loop.after(600_000, () => world.check(false, "the run ends", `after ${this.#writes} writes`));
    await this.#members.startAll();
    await world.loop.sleep(200);
    for (const { kv } of this.#running) kv.onChanges((_, written) => written ?? world.count("snapshot installed"));
    const proxies = [new SimulatedProxy(world, "reverse"), new SimulatedProxy(world, "grpc")];
    this.#admin = new Route(world, "direct", memberUrls);
    this.#routes = [
      ...memberUrls.map((url) => new Route(world, "direct", [url])),
      new Route(world, "reverse", [proxies[0]!.url]),
      new Route(world, "grpc", [proxies[1]!.url]),
    ];
    const { users } = this.#admin.library;
    await users.add("root", { password });
    await users.grantRole("root", "root");
    await users.add("keeper", { password: "0" });
    await this.#write();
    await this.#lockOut(await this.#subscribe("without a user", []), ({ auth }) => auth.enable());

    await this.#apply(keptAccess[0]!);
    const keepers = await this.#subscribe("of keeper", await this.#logIn("keeper", "0"));
    await this.#addReader("changer");
    await users.setPassword("changer", "0");
    for (const [round, [what, remove]] of Object.entries(removals).entries()) {
      const routes = [this.#admin, ...this.#routes];
      await changePassword(routes, { user: "changer", from: `${round}`, to: `${round + 1}`, key });
      // The same password ends the user's tokens, but not its streams.
      await this.#admin.retry(() => users.setPassword("keeper", "0"));
      await this.#apply(pick(world.random, keptAccess));
      await this.#addReader(what);
      const login = await this.#logIn(what, password);
      await this.#lockOut(await this.#subscribe(`with its ${what}`, login), (library) => remove(library, what));
      for (const route of this.#routes)
        world.check(!(await mayRead(route, login[0]![1], key)), "a token ends with its access", what);
      await this.#checkKept(keepers);
    }
  }

  async #addReader(name: string): Promise<void> {
    const { users, roles } = this.#admin.library;
    await users.add(name, { password });
    await roles.add(name);
    // With this one first, a grant does not replace the permission for the prefix.
    if (chance(this.world.random, 500)) await roles.grant(name, { access: "read", target: target.prefix });
    await roles.grant(name, { access: "readwrite", target });
    await users.grantRole(name, name);
  }

  async #apply(text: string): Promise<void> {
    const call: Call = (method, request) => this.#admin.client.unary(method, request);
    const options = { call, callAs: () => call, ownUser: "root", hasClientCertificate: false };
    for (const step of (await planAuth(parseAuthFile(text), options)).steps) await step.run({ info() {}, warn() {} });
  }

  async #logIn(name: string, secret: string): Promise<Metadata> {
    for (;;) {
      const token = await tryLogin(this.#admin, name, secret);
      if (token !== undefined) return [["token", token]];
    }
  }

  /** Two watches on each route, which the gRPC proxy merges, and an observer. */
  async #subscribe(whose: string, metadata: Metadata): Promise<Subscriber[]> {
    const subscribers: Subscriber[] = [];
    await this.world.until(() => new Set(this.#running.map(({ raft }) => raft.appliedIndex)).size === 1);
    for (const [at, route] of this.#routes.entries()) {
      for (const kind of ["watch", "watch", "observer"] as const) {
        const name = `${whose} on ${route.name} route ${at}`;
        subscribers.push(new Subscriber(await route.connect(), { kind, name, election, metadata }));
      }
    }
    await this.world.until(() => subscribers.every(({ state }) => state !== "starting"));
    for (const { name, state, reason } of subscribers)
      this.world.check(state === "open", "a permitted stream starts", `${name}: ${reason}`);
    return subscribers;
  }

  get #running() {
    return this.#members.machines.map(({ running }) => running!.member);
  }

  async #write(): Promise<string> {
    const value = `${++this.#writes}`;
    await this.#admin.retry(() => this.#admin.library.put(key, value));
    return value;
  }

  /** Takes the permission away amid writes, in half of the cases while a follower gets no entries. */
  async #lockOut(
    subscribers: readonly Subscriber[],
    remove: (library: Route["library"]) => Promise<unknown>,
  ): Promise<void> {
    const { world } = this;
    const { loop, random, trace, count, plan } = world;
    const { machines, network } = this.#members;
    const nemesis = new Nemesis({ ...plan, loop, random, trace, count, machines, network, faultIntervalMs: 1_000 });
    const admin = this.#admin;
    const leader = this.#running.findIndex(({ raft }) => raft.isLeader);
    const isCut = chance(random, 500);
    if (isCut) nemesis.separate([machines[(leader + 1) % machines.length]!], { bothWays: true });
    this.#admin = this.#routes[leader]!;
    await Promise.all([this.#write(), world.pause(0, 5).then(() => remove(this.#admin.library))]);
    const lastAllowed = this.#writes;
    await Promise.all(Array.from({ length: isCut ? missedEntries : 1 }, () => this.#write()));
    if (isCut) await world.pause(100, 300);
    nemesis.endAllFaults();
    this.#admin = admin;
    const untilMs = loop.nowMs + endMsMax;
    await world.until(() => subscribers.every(({ hasEnded }) => hasEnded) || loop.nowMs > untilMs);
    for (const { name, values, hasEnded, close } of subscribers) {
      const leaked = values.filter((value) => Number(value) > lastAllowed);
      world.check(leaked.length === 0, "no value follows the loss of a permission", `${name} gets ${leaked}`);
      world.check(hasEnded, "a stream ends with its permission", name);
      close();
    }
  }

  /** A proxy ends a stream that it has to move, since the token has expired. Members end none. */
  async #checkKept(keepers: readonly Subscriber[]): Promise<void> {
    const { world } = this;
    await world.pause(0, 5_000);
    const value = await this.#write();
    const untilMs = world.loop.nowMs + endMsMax;
    const isServed = ({ values }: Subscriber): boolean => values.includes(value);
    await world.until(() => keepers.every((one) => isServed(one) || one.hasEnded) || world.loop.nowMs > untilMs);
    for (const one of keepers) {
      const hasMoved = one.state === "failed" && !one.name.includes("direct") && one.reason.startsWith("etcdproxy");
      world.check(isServed(one) || hasMoved, "a permitted stream continues", `${one.name}: ${one.state} ${one.reason}`);
      if (isServed(one) && !one.name.includes("direct")) world.count("stream kept through a proxy");
    }
  }
}
