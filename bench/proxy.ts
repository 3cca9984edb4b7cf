// Proxy benchmarks: `etcd --proxy=on` beside upstream's `etcd grpc-proxy start`, each in front of the same
// appliance.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { reservePort } from "../src/platform/base/testing/reserve-port.ts";
import { etcdserverpb } from "../src/wire/protobuf/index.ts";
import { runH2load } from "./h2load.ts";
import { runLoad, type SendRequests } from "./load/closed-loop.ts";
import { H2Client } from "./load/h2-client.ts";
import { scatteredPuts } from "./load/key-order.ts";
import { type Measured, measureUsage } from "./measured.ts";
import { paths, rangeMessage } from "./messages.ts";
import type { Row } from "./row.ts";
import { programOf, Server, type ServerKind } from "./servers.ts";
import { noUsage, processUsage, type Usage } from "./usage.ts";

const { WatchCreateRequest, WatchRequest } = etcdserverpb;
const startWithinMs = 30_000;

interface ProxyOptions {
  readonly servers: readonly Server[];
  readonly launcher?: readonly string[];
  readonly program?: string;
}

/** A proxy process. */
export class ProxyProcess {
  readonly kind: ServerKind;
  readonly port: number;
  readonly #child: ChildProcess;
  readonly #dir: string;

  private constructor(kind: ServerKind, port: number, place: { child: ChildProcess; dir: string }) {
    this.kind = kind;
    this.port = port;
    this.#child = place.child;
    this.#dir = place.dir;
  }

  static async start(
    kind: ServerKind,
    { servers, launcher = [], program = programOf(kind) }: ProxyOptions,
  ): Promise<ProxyProcess> {
    const port = await reservePort();
    const dir = mkdtempSync(join(tmpdir(), `etcd-bench-proxy-${kind}-`));
    const members = servers.map((server) => `http://127.0.0.1:${server.port}`).join();
    const flags =
      kind === "appliance"
        ? [
            "--proxy=on",
            `--data-dir=${dir}/data`,
            "--log-level=error",
            `--proxy-endpoints=${members}`,
            `--listen-client-urls=http://127.0.0.1:${port}`,
          ]
        : [
            "grpc-proxy",
            "start",
            `--endpoints=${members}`,
            `--data-dir=${dir}/data`,
            `--listen-addr=127.0.0.1:${port}`,
            `--advertise-client-url=127.0.0.1:${port}`,
          ];
    const [command, ...args] = [...launcher, program, ...flags];
    const child = spawn(command!, args, { stdio: "ignore" });
    const proxy = new ProxyProcess(kind, port, { child, dir });
    const deadlineMs = performance.now() + startWithinMs;
    while (!(await isServing(port))) {
      if (performance.now() > deadlineMs || !proxy.#isRunning) {
        await proxy.remove();
        throw new Error(`The ${kind} proxy did not start`);
      }
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
    return proxy;
  }

  get pid(): number {
    return this.#child.pid!;
  }

  usage(): Usage {
    return this.#isRunning ? processUsage(this.pid) : noUsage;
  }

  get #isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  async remove(): Promise<void> {
    if (this.#isRunning) {
      this.#child.kill("SIGKILL");
      await once(this.#child, "exit");
    }
    rmSync(this.#dir, { recursive: true, force: true });
  }
}

async function isServing(port: number): Promise<boolean> {
  try {
    const response = await fetch(`http://127.0.0.1:${port}/health`);
    return (await response.text()).includes('"health":"true"');
  } catch {
    return false;
  }
}

async function withProxy(
  kind: ServerKind,
  run: (proxy: ProxyProcess, server: Server) => Promise<Measured>,
): Promise<Measured> {
  const server = await Server.start("appliance");
  try {
    const proxy = await ProxyProcess.start(kind, { servers: [server] });
    try {
      return await run(proxy, server);
    } finally {
      await proxy.remove();
    }
  } finally {
    await server.remove();
  }
}

function requests(send: SendRequests): Row["run"] {
  return (kind) =>
    withProxy(kind, async (proxy) => {
      const all = { ports: [proxy.port], connections: 10, concurrency: 100 };
      await send({ ...all, requests: 20_000 });
      return measureUsage(proxy, () => send({ ...all, requests: 100_000 }));
    });
}

/** By how much the median grows over that of the same requests without a proxy. */
function addedLatency(load: { path: string; message: (n: number) => Buffer }): Row["run"] {
  return (kind) =>
    withProxy(kind, async (proxy, server) => {
      const all = { connections: 1, concurrency: 1, ...load };
      const measure = async (port: number) => {
        await runLoad({ ...all, ports: [port], requests: 3_000 });
        return runLoad({ ...all, ports: [port], requests: 5_000 });
      };
      const direct = await measure(server.port);
      const measured = await measureUsage(proxy, () => measure(proxy.port));
      return { ...measured, value: measured.result.p50Ms - direct.p50Ms };
    });
}

const idleWatches = 10_000;

/** Memory with this many watches open, none of which gets anything. */
function idle(clients: number): Row["run"] {
  const createRequest = WatchCreateRequest.create({ key: Buffer.from("nobody writes this") });
  const create = WatchRequest.encode(WatchRequest.create({ createRequest }));
  return (kind) =>
    withProxy(kind, async (proxy) => {
      const opened = await Promise.all(
        Array.from({ length: clients }, () => H2Client.open(proxy.port, { path: paths.watch })),
      );
      let created = 0;
      await new Promise<void>((resolve) => {
        for (const client of opened) {
          client.onStreamData = () => {
            if (++created === idleWatches) resolve();
          };
          for (let n = 0; n < idleWatches / clients; n++) client.request(create, () => {}, false);
        }
      });
      const usage = proxy.usage();
      for (const client of opened) client.close();
      return { ...usage, value: usage.rssBytes / 1e6 };
    });
}

export const rows: readonly Row[] = [
  {
    name: "proxy: puts 256 B, 100 concurrent",
    unit: "req/s",
    better: "more",
    target: 3,
    run: requests((load) => runLoad({ ...load, ...scatteredPuts })),
  },
  {
    name: "proxy: linearizable ranges, 1 key, 100 concurrent (h2load)",
    unit: "req/s",
    better: "more",
    target: 3,
    run: requests((load) => runH2load({ ...load, path: paths.range, message: rangeMessage(1) })),
  },
  {
    name: "proxy: what it adds to the median of ranges in sequence",
    unit: "ms",
    better: "less",
    target: 0.3,
    targetOf: "appliance",
    run: addedLatency({ path: paths.range, message: () => rangeMessage(1) }),
  },
  {
    name: "proxy: RSS with 10,000 idle watches on 100 connections",
    unit: "MB",
    better: "less",
    target: 200,
    targetOf: "appliance",
    rounds: 1,
    run: idle(100),
  },
  {
    name: "proxy: RSS with 10,000 idle watches, each on its own connection",
    unit: "MB",
    better: "less",
    target: 200,
    targetOf: "appliance",
    rounds: 1,
    run: idle(idleWatches),
  },
];
