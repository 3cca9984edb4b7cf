// Benchmarks of one member with TLS. Both kinds have the same certificates.

import { execFile, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { runH2load } from "./h2load.ts";
import { runLoad, type SendRequests } from "./load/closed-loop.ts";
import { scatteredPuts } from "./load/key-order.ts";
import { type Measured, measureUsage } from "./measured.ts";
import { paths, rangeMessage } from "./messages.ts";
import type { Row } from "./row.ts";
import { Server, type ServerKind } from "./servers.ts";

const execute = promisify(execFile);
/** In Go: other clients take most of the machine for themselves. */
const clientSource = fileURLToPath(new URL("load/connections", import.meta.url));

interface Files {
  readonly directory: string;
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** `etcdctl certs` makes the first kind, kubeadm the second. */
const keyKinds = { "ECDSA P-256": ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"], "RSA 2048": ["rsa:2048"] } as const;
type KeyKind = keyof typeof keyKinds;

/** A CA, and one certificate for the server and its clients. */
async function makeFiles(keys: KeyKind): Promise<Files> {
  const directory = mkdtempSync(join(tmpdir(), "etcd-bench-tls-"));
  const request = ["req", "-x509", "-nodes", "-newkey", ...keyKinds[keys]];
  const issue = (args: string[]) => execute("openssl", [...request, ...args], { cwd: directory });
  await issue(["-subj", "/CN=bench", "-out", "ca", "-keyout", "ca-key"]);
  await issue([
    "-subj",
    "/CN=member",
    "-out",
    "cert",
    "-keyout",
    "key",
    "-CA",
    "ca",
    "-CAkey",
    "ca-key",
    "-addext",
    "subjectAltName=IP:127.0.0.1,DNS:localhost",
    "-addext",
    "extendedKeyUsage=serverAuth,clientAuth",
    "-addext",
    "basicConstraints=CA:FALSE",
  ]);
  return { directory, ca: join(directory, "ca"), cert: join(directory, "cert"), key: join(directory, "key") };
}

interface Setup {
  /** `--io-threads` of an appliance. */
  readonly ioThreads?: number;
  readonly kind: ServerKind;
  /** @default ECDSA P-256 */
  readonly keys?: KeyKind;
  /** Clients need certificates. @default false */
  readonly isMutual?: boolean;
}

/** Members that use TLS between them, and for the clients of their `securePort`. */
export async function withTlsCluster(
  { kind, ioThreads, members, keys = "ECDSA P-256", isMutual = false }: Setup & { readonly members: number },
  run: (servers: readonly Server[], files: Files) => Promise<Measured>,
): Promise<Measured> {
  const files = await makeFiles(keys);
  const own = [`cert-file=${files.cert}`, `key-file=${files.key}`];
  const mutual = [...own, `trusted-ca-file=${files.ca}`, "client-cert-auth"];
  const flags = [...(isMutual ? mutual : own).map((flag) => `--${flag}`), ...mutual.map((flag) => `--peer-${flag}`)];
  if (kind === "appliance" && ioThreads !== undefined) flags.push(`--io-threads=${ioThreads}`);
  try {
    const servers = await Server.startCluster(kind, { members, flags, hasTls: true, hasPeerTls: true });
    return await run(servers, files).finally(() => Promise.all(servers.map((server) => server.remove())));
  } finally {
    rmSync(files.directory, { recursive: true, force: true });
  }
}

export function withTlsServer(
  setup: Setup,
  run: (server: Server, files: Files) => Promise<Measured>,
): Promise<Measured> {
  return withTlsCluster({ ...setup, members: 1 }, ([server], files) => run(server!, files));
}

function requestsOver(send: SendRequests): Row["run"] {
  return (kind) =>
    withTlsServer({ kind }, (server) => {
      const all = { ports: [server.securePort], isTls: true, connections: 10, concurrency: 100 };
      const run = (requests: number) => send({ ...all, requests });
      return run(20_000).then(() => measureUsage(server, () => run(200_000)));
    });
}

const connectionSeconds = 5;

interface Connections {
  readonly seconds: number;
  readonly made: number;
  readonly failed: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** Clients that connect, present their certificate, make one request and disconnect, in a loop. */
function newConnections(keys: KeyKind, protocol: "gRPC" | "HTTP/1.1"): Row {
  const run: Row["run"] = (kind) =>
    withTlsServer({ kind, keys, isMutual: true }, async (server, { directory, ca, cert, key }) => {
      const program = join(directory, "connections");
      await execute("go", ["build", "-C", clientSource, "-o", program, "."]);
      const connect = async (seconds: number) => {
        const { stdout } = await execute(program, [
          "-address",
          `127.0.0.1:${server.securePort}`,
          "-duration",
          `${seconds}s`,
          "-ca",
          ca,
          "-cert",
          cert,
          "-key",
          key,
          `-grpc=${protocol === "gRPC"}`,
        ]);
        const { made, ...rest } = JSON.parse(stdout) as Connections;
        return { ...rest, requestsPerSecond: made / rest.seconds };
      };
      await connect(connectionSeconds);
      return measureUsage(server, () => connect(connectionSeconds));
    });
  return {
    name: `TLS: new connections with client certificates, 100 clients, ${keys}, ${protocol}`,
    unit: "connections/s",
    better: "more",
    target: 1,
    unavailable: () => (spawnSync("go", ["version"]).status === 0 ? undefined : "go is not installed"),
    run,
  };
}

export const rows: readonly Row[] = [
  {
    name: "TLS: puts 256 B, 100 concurrent",
    unit: "req/s",
    better: "more",
    target: 1.5,
    run: requestsOver((load) => runLoad({ ...load, ...scatteredPuts })),
  },
  {
    name: "TLS: linearizable ranges, 1 key, 100 concurrent (h2load)",
    unit: "req/s",
    better: "more",
    target: 2,
    run: requestsOver((load) => runH2load({ ...load, path: paths.range, message: rangeMessage(1) })),
  },
  newConnections("ECDSA P-256", "gRPC"),
  newConnections("ECDSA P-256", "HTTP/1.1"),
  newConnections("RSA 2048", "gRPC"),
];
