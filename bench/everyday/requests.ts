// Puts, lists and logins on one member.
import { randomBytes } from "node:crypto";
import { runH2load } from "../h2load.ts";
import { openClients, runLoad, runLoadOn } from "../load/closed-loop.ts";
import { ordered, scatteredPuts } from "../load/key-order.ts";
import { type Measured, measureUsage } from "../measured.ts";
import { listMessage, paths, putOfValue } from "../messages.ts";
import type { Row } from "../row.ts";
import { onServer, type Server } from "../servers.ts";
import { withTlsServer } from "../tls.ts";
import { enableAuth, loginMessage } from "../users.ts";

interface PutLoad {
  readonly bytes: number;
  readonly requests: number;
  readonly concurrency: number;
}

/** A new process compiles its code first: this share of the measured requests is sent before them. */
const warmUpShare = 0.4;

function putsToDistinctKeys({ bytes, requests, concurrency }: PutLoad): Row["run"] {
  return onServer(async (server) => {
    const value = randomBytes(bytes);
    const warmUps = requests * warmUpShare;
    const message = ordered(warmUps + requests, (key) => putOfValue(key, value));
    const load = { ports: [server.port], path: paths.put, connections: 10, concurrency };
    await runLoad({ ...load, requests: warmUps, message });
    return measureUsage(server, () => runLoad({ ...load, requests, message: (n) => message(warmUps + n) }));
  });
}

/** The connections are opened first, so their handshakes are not measured. */
async function putsOnManyConnections(server: Server, { isTls }: { readonly isTls: boolean }): Promise<Measured> {
  const [connections, requests] = [1_000, 25_000];
  const ports = [isTls ? server.securePort : server.port];
  const clients = await openClients({ ports, path: paths.put, connections, isTls });
  const load = { message: scatteredPuts.message, concurrency: connections };
  try {
    await runLoadOn(clients, { ...load, requests: requests * warmUpShare });
    return await measureUsage(server, () => runLoadOn(clients, { ...load, requests }));
  } finally {
    for (const client of clients) client.close();
  }
}

/** Puts `keys` values of random bytes, which `listMessage` reads. */
export async function fill(port: number, { keys, bytes }: { keys: number; bytes: number }): Promise<void> {
  const message = (n: number) => putOfValue(n, randomBytes(bytes));
  const load = { ports: [port], path: paths.put, message, requests: keys, connections: 10, concurrency: 50 };
  const { failed } = await runLoad(load);
  if (failed > 0) throw new Error(`${failed} puts failed`);
}

async function lists(server: Server): Promise<Measured> {
  await fill(server.port, { keys: 500, bytes: 8 * 1024 });
  const load = { ports: [server.port], path: paths.range, message: listMessage, connections: 4, concurrency: 4 };
  await runH2load({ ...load, requests: 100 });
  return measureUsage(server, () => runH2load({ ...load, requests: 300 }));
}

async function logins(server: Server): Promise<Measured> {
  await enableAuth(server);
  const load = { ports: [server.port], path: paths.authenticate, connections: 1, concurrency: 1, requests: 10 };
  const measured = await measureUsage(server, () => runLoad({ ...load, message: () => loginMessage }));
  return { ...measured, value: (measured.cpuSeconds / load.requests) * 1000 };
}

const rate = { unit: "req/s", better: "more", target: 1.2 } as const;

export const rows: readonly Row[] = [
  {
    ...rate,
    name: "puts 256 B, 100 concurrent on 10 connections",
    target: 2,
    run: putsToDistinctKeys({ bytes: 256, requests: 50_000, concurrency: 100 }),
  },
  {
    ...rate,
    name: "puts 256 B on 1,000 connections",
    run: onServer((server) => putsOnManyConnections(server, { isTls: false })),
  },
  {
    ...rate,
    name: "puts 256 B on 1,000 TLS connections",
    run: (kind) => withTlsServer({ kind }, (server) => putsOnManyConnections(server, { isTls: true })),
  },
  {
    ...rate,
    name: "puts 256 B on 1,000 TLS connections, with an I/O thread",
    run: (kind) => withTlsServer({ kind, ioThreads: 1 }, (server) => putsOnManyConnections(server, { isTls: true })),
  },
  {
    ...rate,
    name: "puts 8 KB, 100 concurrent",
    run: putsToDistinctKeys({ bytes: 8 * 1024, requests: 12_000, concurrency: 100 }),
  },
  {
    ...rate,
    name: "puts 64 KB, 50 concurrent",
    run: putsToDistinctKeys({ bytes: 64 * 1024, requests: 2_500, concurrency: 50 }),
  },
  {
    ...rate,
    name: "puts 512 KB, 20 concurrent",
    run: putsToDistinctKeys({ bytes: 512 * 1024, requests: 400, concurrency: 20 }),
  },
  { ...rate, name: "lists of 500 keys x 8 KB, 4 concurrent", target: 1, run: onServer(lists) },
  { name: "CPU of a login", unit: "ms", better: "less", target: 1, run: onServer(logins) },
];
