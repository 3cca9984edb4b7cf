import type { Duplex } from "node:stream";
import { Namespace } from "../../../src/client/namespace/index.ts";
import { type MemoryBudget, Turns } from "../../../src/platform/base/index.ts";
import { Metrics } from "../../../src/platform/host/index.ts";
import { Cluster } from "../../../src/proxy/grpc/cluster/cluster.ts";
import { allMethods } from "../../../src/proxy/grpc/services/all-methods.ts";
import { memberListMethod } from "../../../src/proxy/grpc/services/members.ts";
import type { KnownCluster } from "../../../src/proxy/reverse/members/known-cluster.ts";
import { ClusterProxy } from "../../../src/proxy/reverse/proxy.ts";
import { createGrpcServer } from "../../../src/wire/grpc/index.ts";
import { memberUrls } from "./members.ts";
import type { Process, World } from "./world.ts";

interface Server {
  accept(socket: Duplex): void;
  stop(graceMs: number): Promise<void>;
}

function notSimulated(): never {
  throw new Error("HTTP/1.1 is not simulated");
}

/** A reverse proxy or a gRPC proxy with the default settings. */
export class SimulatedProxy {
  readonly url: string;
  process!: Process;
  budget!: MemoryBudget;
  readonly #world: World;
  readonly #kind: "reverse" | "grpc";
  readonly #name: string;
  #server!: Server;
  /** The content of a reverse proxy's data directory. */
  #known: KnownCluster | undefined;

  constructor(world: World, kind: "reverse" | "grpc", name: string = kind) {
    this.#world = world;
    this.#kind = kind;
    this.#name = name;
    this.url = `http://${name}:2379`;
    this.start();
  }

  start(): void {
    const world = this.#world;
    this.process = world.startProcess();
    this.budget = world.createBudget(this.process.clock, (world.has("small budget") ? 16 : 512) << 20);
    const server = this.#kind === "reverse" ? this.#startReverse() : this.#startGrpc();
    this.#server = server;
    world.streams.listeners.set(this.url, {
      process: this.process.incarnation,
      accept: (socket) => server.accept(socket),
    });
  }

  /** Stops gracefully. The process stays, so that its remaining timers can be counted. */
  stop(): Promise<void> {
    this.#world.streams.listeners.delete(this.url);
    return this.#server.stop(300);
  }

  #startReverse(): Server {
    const { process, budget } = this;
    const proxy = new ClusterProxy(
      {
        ...{ clock: process.clock, logger: this.#world.createLogger(this.#name), id: this.#name, known: this.#known },
        ...{ failureWaitMs: 5e3, refreshIntervalMs: 3e4, dialTimeoutMs: 1e3, readTimeoutMs: 0, writeTimeoutMs: 5e3 },
        ...{
          isReadonly: false,
          access: { hosts: [], hostNames: [], corsOrigins: [] },
          keepalive: {},
          concurrentStreamsMax: 1e5,
        },
      },
      {
        ...{ ...process, budget, endpoints: memberUrls },
        ...{ borrowDescriptor: notSimulated, transportFor: notSimulated, metrics: notSimulated },
        queryPeer: async () => notSimulated(),
        findSeeds: async () => ({ peerUrls: [], clientUrls: memberUrls }),
        save: async (known) => {
          this.#known = known;
        },
        onResponse() {},
      },
    );
    proxy.start();
    return proxy;
  }

  #startGrpc(): Server {
    const { process, budget } = this;
    const { clock, onInternalError } = process;
    const logger = this.#world.createLogger(this.#name);
    const injected = { ...process, via: `2 ${this.#name}` };
    const cluster = new Cluster({ endpoints: memberUrls }, { clock, logger, budgetBytes: budget.fullBytes, injected });
    const deps = { cluster, clock, logger, namespace: new Namespace("") };
    const group = { advertised: "", prefix: "", ttlSeconds: 0, host: this.#name };
    const server = createGrpcServer({ clock, logger, onInternalError, budget, turns: new Turns(clock) });
    server.addService(
      allMethods({
        ...{ ...deps, budget, metrics: new Metrics(), leasing: undefined, messages: undefined },
        memberList: (forward) => memberListMethod(group, { ...deps, forward }),
      }),
    );
    return { accept: (socket) => server.accept(socket), stop: () => server.stop().then(() => cluster.close()) };
  }
}
