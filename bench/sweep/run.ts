// `npm run bench -- --sweep` looks for requests whose cost grows with the data instead of with their result.
import assert from "node:assert/strict";
import { buildRelease, previousReleaseCommit } from "../../scripts/upstream/build-release.ts";
import { etcdserverpb } from "../../src/wire/protobuf/index.ts";
import { runLoad } from "../load/closed-loop.ts";
import { paths } from "../messages.ts";
import { options } from "../options.ts";
import { ProxyProcess } from "../proxy.ts";
import { tableLine } from "../report.ts";
import { programOf, Server, type ServerKind } from "../servers.ts";
import { readThreadSeconds } from "../usage.ts";
import { enableAuth } from "../users.ts";
import { type Cost, outgrowsResult } from "./growth.ts";
import { patterns, sharedPrefix } from "./patterns.ts";
import { directories, formatKey, patternTimeoutMs, Session, value } from "./session.ts";

const { PutRequest } = etcdserverpb;
const routes = ["direct", "proxy", "users"] as const;

interface Subject {
  readonly title: string;
  readonly kind: ServerKind;
  readonly program: string;
}

interface Setup {
  readonly route: (typeof routes)[number];
  readonly keys: number;
  readonly names: readonly string[];
}

/** Returns the cost of each pattern, for the member and its proxy together. */
async function measure({ kind, program }: Subject, { route, keys, names }: Setup): Promise<Cost[]> {
  await using cleanUp = new AsyncDisposableStack();
  const servers = await Server.startCluster(kind, { members: 1, flags: [], program });
  // A server may still be busy with a pattern that has timed out.
  const server = cleanUp.adopt(servers[0]!, (started) => started.kill().then(() => started.remove()));
  const message = (n: number) => PutRequest.encode(PutRequest.create({ key: formatKey(sharedPrefix, n), value }));
  const load = { ports: [server.port], connections: 4, concurrency: 256, path: paths.put, requests: keys, message };
  assert.equal((await runLoad(load)).failed, 0);
  const tokens = route === "users" ? await enableAuth(server) : undefined;
  const metadata = tokens ? { user: { token: tokens.writer }, root: { token: tokens.root } } : { user: {}, root: {} };
  const proxy = route === "proxy" ? await ProxyProcess.start(kind, { servers, program }) : undefined;
  cleanUp.defer(() => proxy?.remove());
  const readCpuMs = (): number => 1_000 * (readThreadSeconds(server.pid) + (proxy ? readThreadSeconds(proxy.pid) : 0));
  const costs: Cost[] = [];
  for (const name of names) {
    using session = new Session({ port: (proxy ?? server).port, keys, metadata });
    const beforeMs = readCpuMs();
    try {
      const resultSize = await patterns[name]!(session);
      costs.push({ cpuMs: readCpuMs() - beforeMs, resultSize });
    } catch (cause) {
      // A server may end a call a moment before the client's deadline.
      if (session.leftMs > 100) throw new Error(`Cannot run "${route}: ${name}" with ${program}`, { cause });
      costs.push({ cpuMs: Number.POSITIVE_INFINITY, resultSize: 0 });
    }
  }
  return costs;
}

function formatCosts(small: Cost, large: Cost): string {
  const times = [small, large].map(({ cpuMs }) => (Number.isFinite(cpuMs) ? cpuMs.toFixed(0) : "timeout"));
  return `${times.join(" / ")}${outgrowsResult(small, large) ? " GROWS" : ""}`;
}

/** Prints a table. @returns false if `--only` selects no pattern */
export async function runSweep(): Promise<boolean> {
  const select = (route: string): string[] =>
    Object.keys(patterns).filter((name) => options.only.some((text) => `${route}: ${name}`.includes(text)));
  const chosen = routes.filter((route) => select(route).length > 0);
  if (chosen.length === 0) {
    console.error(`--only matches none of the routes ${routes.join(", ")} with:\n${Object.keys(patterns).join("\n")}`);
    return false;
  }
  const subjects: Subject[] = [{ title: "appliance", kind: "appliance", program: programOf("appliance") }];
  if (!options.alone) {
    subjects.push({ title: "previous release", kind: "appliance", program: await buildRelease(previousReleaseCommit) });
    subjects.push({ title: "upstream", kind: "upstream", program: programOf("upstream") });
  }
  const keys = Math.ceil(20 * options.scale) * directories;
  const head = ["pattern", ...subjects.map(({ title }) => title)];
  console.log(`CPU ms with ${keys} / ${10 * keys} keys. A pattern times out after ${patternTimeoutMs / 1_000} s.\n`);
  console.log(`${tableLine(head)}\n${tableLine(head.map(() => "---"))}`);
  for (const route of chosen) {
    const names = select(route);
    const lines = names.map((name) => [`${route}: ${name}`]);
    for (const subject of subjects) {
      const small = await measure(subject, { route, names, keys });
      const large = await measure(subject, { route, names, keys: 10 * keys });
      for (const [at, line] of lines.entries()) line.push(formatCosts(small[at]!, large[at]!));
    }
    console.log(lines.map(tableLine).join("\n"));
  }
  return true;
}
