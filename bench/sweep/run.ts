// `npm run bench -- --sweep` looks for requests whose cost grows with the data instead of with their result.
import assert from "node:assert/strict";
import { buildRelease, previousReleaseCommit } from "../../scripts/upstream/build-release.ts";
import { etcdserverpb } from "../../src/wire/protobuf/index.ts";
import { runLoad } from "../load/closed-loop.ts";
import { paths } from "../messages.ts";
import { options } from "../options.ts";
import { ProxyProcess } from "../proxy.ts";
import { tableLine } from "../report.ts";
import { programOf, Server } from "../servers.ts";
import { readThreadSeconds } from "../usage.ts";
import { enableAuth } from "../users.ts";
import { clientPatterns } from "./clients.ts";
import { commandPatterns } from "./commands.ts";
import { type Cost, outgrowsResult } from "./growth.ts";
import { type Pattern, patterns, sharedPrefix } from "./patterns.ts";
import { directories, formatKey, patternTimeoutMs, Session, type Subject, value } from "./session.ts";
import { v2Patterns } from "./v2.ts";

const { PutRequest } = etcdserverpb;
const routes = ["direct", "proxy", "users"] as const;

/** Patterns that run one after another on the same member. */
interface Group {
  readonly patterns: Readonly<Record<string, Pattern>>;
  /** CPU time is that of the member and its proxy. Elapsed time includes the client. */
  readonly clock: "CPU" | "Elapsed";
  readonly flags?: readonly string[];
  readonly upstreamProgram?: string;
}

const groups: Readonly<Record<string, Group>> = {
  grpc: { patterns, clock: "CPU" },
  etcdctl: { patterns: commandPatterns, clock: "Elapsed" },
  clients: { patterns: clientPatterns, clock: "Elapsed" },
  v2: { patterns: v2Patterns, clock: "Elapsed", flags: ["--enable-v2"], upstreamProgram: "/usr/bin/etcd" },
};

interface Setup {
  readonly group: Group;
  readonly route: (typeof routes)[number];
  readonly keys: number;
  readonly names: readonly string[];
}

async function measure(subject: Subject, { group, route, keys, names }: Setup): Promise<(Cost | undefined)[]> {
  const { kind, program } = subject;
  // Upstream's proxy serves only gRPC.
  if (kind === "upstream" && route === "proxy" && group !== groups.grpc) return [];
  await using cleanUp = new AsyncDisposableStack();
  const servers = await Server.startCluster(kind, { members: 1, flags: group.flags ?? [], program });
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
  const readMs = group.clock === "CPU" ? readCpuMs : () => performance.now();
  const costs: (Cost | undefined)[] = [];
  for (const name of names) {
    using session = new Session({ subject, port: (proxy ?? server).port, keys, metadata, readMs });
    try {
      const resultSize = await group.patterns[name]!(session);
      costs.push(resultSize === undefined ? undefined : { ms: session.costMs, resultSize });
    } catch (cause) {
      // A server may end a call a moment before the client's deadline.
      if (session.leftMs > 100) throw new Error(`Cannot run "${route}: ${name}" with ${program}`, { cause });
      costs.push({ ms: Number.POSITIVE_INFINITY, resultSize: 0 });
    }
  }
  return costs;
}

function formatCosts(small: Cost | undefined, large: Cost | undefined): string {
  if (small === undefined || large === undefined) return "-";
  const times = [small, large].map(({ ms }) => (Number.isFinite(ms) ? ms.toFixed(0) : "timeout"));
  return `${times.join(" / ")}${outgrowsResult(small, large) ? " GROWS" : ""}`;
}

async function listSubjects({ upstreamProgram = programOf("upstream") }: Group): Promise<Subject[]> {
  const appliance: Subject = { title: "appliance", kind: "appliance", program: programOf("appliance") };
  if (options.alone) return [appliance];
  return [
    appliance,
    { title: "previous release", kind: "appliance", program: await buildRelease(previousReleaseCommit) },
    { title: "upstream", kind: "upstream", program: upstreamProgram },
  ];
}

/** Prints a table. @returns false if `--only` selects none of its patterns */
async function runGroup(title: string, group: Group): Promise<boolean> {
  const isChosen = (label: string): boolean => options.only.some((text) => label.includes(text));
  const select = (route: string): string[] =>
    Object.keys(group.patterns).filter((name) => isChosen(`${title} ${route}: ${name}`));
  const chosen = routes.filter((route) => select(route).length > 0);
  if (chosen.length === 0) return false;
  const subjects = await listSubjects(group);
  const keys = Math.ceil(20 * options.scale) * directories;
  const head = [title, ...subjects.map((subject) => subject.title)];
  const timeout = `A pattern times out after ${patternTimeoutMs / 1_000} s.`;
  console.log(`\n${group.clock} ms with ${keys} / ${10 * keys} keys. ${timeout}\n`);
  console.log(`${tableLine(head)}\n${tableLine(head.map(() => "---"))}`);
  for (const route of chosen) {
    const names = select(route);
    const lines = names.map((name) => [`${route}: ${name}`]);
    for (const subject of subjects) {
      const small = await measure(subject, { group, route, names, keys });
      const large = await measure(subject, { group, route, names, keys: 10 * keys });
      for (const [at, line] of lines.entries()) line.push(formatCosts(small[at], large[at]));
    }
    console.log(lines.map(tableLine).join("\n"));
  }
  return true;
}

/** @returns false if `--only` selects no pattern */
export async function runSweep(): Promise<boolean> {
  let hasRun = false;
  for (const [title, group] of Object.entries(groups)) hasRun = (await runGroup(title, group)) || hasRun;
  if (hasRun) return true;
  const labels = Object.entries(groups).flatMap(([title, group]) =>
    Object.keys(group.patterns).map((name) => `${title} ROUTE: ${name}`),
  );
  console.error(`--only matches none of these, with the routes ${routes.join(", ")}:\n${labels.join("\n")}`);
  return false;
}
