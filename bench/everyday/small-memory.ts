// A member and a proxy with the memory limits of small containers.
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { explainNoMemoryCgroup, MemoryCgroup } from "../../test/support/memory-cgroup.ts";
import { runLoad } from "../load/closed-loop.ts";
import type { Measured } from "../measured.ts";
import { paths, rangeMessage } from "../messages.ts";
import { ProxyProcess } from "../proxy.ts";
import type { Row } from "../row.ts";
import { Server, type ServerKind } from "../servers.ts";
import { upstreamEtcdctl } from "../snapshot.ts";
import { noUsage, type Usage } from "../usage.ts";
import { fill } from "./requests.ts";

const values = { keys: 15_000, bytes: 2_000 };
/** A process at its limit may not be killed, but spend all its time on reading its code again. */
const stallMs = 30_000;
const sampleMs = 20;

/** Writes the values, reads each, and saves two snapshots. */
async function serve(port: number): Promise<void> {
  await fill(port, values);
  const reads = { ports: [port], path: paths.range, message: rangeMessage, connections: 10, concurrency: 50 };
  const { failed } = await runLoad({ ...reads, requests: values.keys });
  if (failed > 0) throw new Error(`${failed} ranges failed`);
  const directory = mkdtempSync(join(tmpdir(), "etcd-bench-snapshot-"));
  try {
    for (const name of ["first", "second"]) {
      const args = [`--endpoints=127.0.0.1:${port}`, "snapshot", "save", join(directory, name)];
      await promisify(execFile)(upstreamEtcdctl, args, { timeout: stallMs });
    }
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** The most anonymous memory in MiB while it serves; Infinity if it is killed or stalls. */
async function measurePeak(subject: { readonly port: number; usage(): Usage }): Promise<Measured> {
  let peak = noUsage;
  const sampler = setInterval(() => {
    const usage = subject.usage();
    if (usage.anonymousBytes > peak.anonymousBytes) peak = usage;
  }, sampleMs);
  const served = serve(subject.port).then(
    () => true,
    (error: Error) => console.error(error.message),
  );
  const hasServed = await Promise.race([served, sleep(stallMs, false, { ref: false })]);
  clearInterval(sampler);
  const { rssBytes, anonymousBytes } = peak;
  const value = hasServed ? anonymousBytes / 2 ** 20 : Number.POSITIVE_INFINITY;
  return { value, cpuSeconds: subject.usage().cpuSeconds, rssBytes, anonymousBytes };
}

async function measureMember(kind: ServerKind, launcher: readonly string[]): Promise<Measured> {
  // So that it takes raft snapshots too.
  const flags = ["--snapshot-count=5000"];
  const server = (await Server.startCluster(kind, { members: 1, flags, launcher: () => launcher }))[0]!;
  return measurePeak(server).finally(() => server.kill().then(() => server.remove()));
}

async function measureProxy(kind: ServerKind, launcher: readonly string[]): Promise<Measured> {
  const server = await Server.start("appliance");
  try {
    const proxy = await ProxyProcess.start(kind, { servers: [server], launcher });
    return await measurePeak(proxy).finally(() => proxy.remove());
  } finally {
    await server.remove();
  }
}

function limitedRow(what: string, { mebibytes, measure }: { mebibytes: number; measure: typeof measureMember }): Row {
  return {
    name: `${what} limited to ${mebibytes} MiB, 30 MB of values and snapshots: most anonymous memory`,
    unit: "MiB",
    better: "less",
    target: mebibytes,
    targetOf: "appliance",
    rounds: 1,
    unavailable: explainNoMemoryCgroup,
    run: (kind) => {
      const limit = new MemoryCgroup(mebibytes * 2 ** 20);
      return measure(kind, limit.launcher).finally(() => limit.remove());
    },
  };
}

export const rows: readonly Row[] = [
  limitedRow("member", { mebibytes: 128, measure: measureMember }),
  limitedRow("proxy", { mebibytes: 64, measure: measureProxy }),
];
