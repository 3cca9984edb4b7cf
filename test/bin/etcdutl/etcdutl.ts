import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cp } from "node:fs/promises";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { promisify } from "node:util";
import { runEtcdutl } from "../../../src/bin/etcdutl/index.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { type ServerKind, TestServer } from "../../support/server.ts";
import { upstreamSnapshotTool } from "../../support/upstream.ts";
import { Filler } from "./filling.ts";

const run = promisify(execFile);

export interface EtcdutlResult {
  readonly exit: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** The appliance's etcdutl, in this process. */
export async function etcdutl(...argv: readonly string[]): Promise<EtcdutlResult> {
  const io = fakeIo();
  const exit = await runEtcdutl(argv, io);
  return { exit, stdout: io.stdoutText, stderr: io.stderrText };
}

/** Its output; it must succeed. */
export async function etcdutlOutput(...argv: readonly string[]): Promise<string> {
  const { exit, stdout, stderr } = await etcdutl(...argv);
  assert.equal(exit, 0, stderr);
  return stdout;
}

/** The output of upstream etcd's own tool for a snapshot. */
export async function upstreamTool(...argv: readonly string[]): Promise<string> {
  const env = { ...process.env, ETCDCTL_API: "3" };
  return (await run(upstreamSnapshotTool, ["snapshot", ...argv], { env })).stdout;
}

/** The member that all servers of tests are, in its own data directory, which remains after a stop. */
export async function startOn(
  t: TestContext,
  kind: ServerKind,
  dataDir: string,
  flags: readonly string[] = [],
): Promise<{ readonly server: TestServer; readonly client: Filler }> {
  const server = await TestServer.start(kind, ["--data-dir", dataDir, ...flags]);
  const client = new Filler(server.endpoint);
  t.after(async () => {
    client.close();
    await server.stop();
  });
  return { server, client };
}

/** Flags that restore the member that `startOn` starts. */
export const sameMember: readonly string[] = [
  "--name",
  "default",
  "--initial-cluster",
  "default=http://localhost:2380",
  "--initial-advertise-peer-urls",
  "http://localhost:2380",
];

/** The store of a stopped upstream member, as a separate file. */
export async function storeOf(dataDir: string, to: string): Promise<string> {
  await cp(join(dataDir, "member", "snap", "db"), to);
  return to;
}

/** Upstream 3.7 draws tables with Unicode lines. */
export function withAsciiBorders(output: string): string {
  return output.replaceAll("─", "-").replaceAll("│", "|").replace(/[┌-┼]/g, "+");
}
