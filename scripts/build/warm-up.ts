// V8's bytecode of each program is saved while it runs its most frequent commands: see packaging/save-bytecode.mjs.
import { execFile } from "node:child_process";
import { once } from "node:events";
import { createServer, type Http2Server, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { etcdserverpb, mvccpb } from "../../src/wire/protobuf/index.ts";

const run = promisify(execFile);

const finishesWithinMs = 120_000;

export const bytecodeSaver = pathToFileURL(join(import.meta.dirname, "../../packaging/save-bytecode.mjs")).href;

/** How to start a program with the saver. */
interface SavingStart {
  readonly command: readonly [string, ...string[]];
  readonly env: NodeJS.ProcessEnv;
  readonly cwd?: string;
  /** Leaves out commands that measure a duration, as bytecode records the kinds of numbers that it has compared. */
  readonly isReproducible?: boolean;
}

export function throughLauncher(path: string): SavingStart {
  return { command: [path], env: { APPLIANCE_NODE_OPTIONS: `--import=${bytecodeSaver}` } };
}

/** Without the variables of the build machine, which could change what the program does. */
async function runSaving({ command, env, cwd }: SavingStart, args: readonly string[]): Promise<void> {
  const [program, ...before] = command;
  const { PATH, TMPDIR, LD_LIBRARY_PATH } = process.env;
  const options = { cwd, env: { PATH, TMPDIR, LD_LIBRARY_PATH, ...env }, timeout: finishesWithinMs };
  await run(program, [...before, ...args], options);
}

/** Command lines of each program. */
const warmUps: Readonly<Record<string, (endpoint: string) => readonly (readonly string[])[]>> = {
  etcd: () => [["--version"]],
  etcdctl: (endpoint) => [
    ["get", "key", "--endpoints", endpoint],
    ["endpoint", "health", "--endpoints", endpoint],
    // This spelling runs the complete bundle, which the other commands use.
    ["-w", "simple", "get", "key", "--endpoints", endpoint],
    ["lease", "keep-alive", "1", "--once", "--endpoints", endpoint],
  ],
  etcdutl: () => [["version"]],
};

/** @throws {Error} If it fails. */
export async function warmUp(name: string, start: SavingStart): Promise<void> {
  const server = await startStubServer();
  try {
    const { port } = server.address() as AddressInfo;
    for (const args of warmUps[name]?.(`127.0.0.1:${port}`) ?? []) {
      if (start.isReproducible && args[0] === "endpoint") continue;
      await runSaving(start, args).catch((error: Error) => {
        throw new Error(`Cannot run the built ${name}: ${error.message}`, { cause: error });
      });
    }
  } finally {
    server.close();
  }
}

/** Starts a member without data. @throws {Error} If it does not serve. */
export async function warmUpMember(start: SavingStart): Promise<void> {
  await runSaving(start, []);
}

const { LeaseKeepAliveResponse, RangeResponse } = etcdserverpb;
const pair = mvccpb.KeyValue.create({ key: Buffer.from("key"), value: Buffer.from("value") });
const range = RangeResponse.encode(RangeResponse.create({ kvs: [pair], count: 1 }));
const renewal = LeaseKeepAliveResponse.encode(LeaseKeepAliveResponse.create({ id: 1n, ttl: 1n }));

/** Responds to every gRPC call: with a key, a renewed lease, or no alarms. */
async function startStubServer(): Promise<Http2Server> {
  const server = createServer();
  server.on("stream", (stream: ServerHttp2Stream, headers) => {
    const path = headers[":path"] ?? "";
    const message = path.includes("Lease") ? renewal : path.includes("Alarm") ? Buffer.alloc(0) : range;
    // A program may exit as soon as it has its response. Its exit code shows whether it got one.
    stream.on("error", () => undefined);
    const head = Buffer.alloc(5);
    head.writeUInt32BE(message.length, 1);
    stream.respond({ ":status": 200, "content-type": "application/grpc" }, { waitForTrailers: true });
    stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
    stream.end(Buffer.concat([head, message]));
    stream.resume();
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  return server;
}
