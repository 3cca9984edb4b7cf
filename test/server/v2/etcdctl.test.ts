// Debian's etcdctl with ETCDCTL_API=2 prints the same with the appliance and with upstream etcd.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { Cluster } from "../../support/cluster/cluster.ts";
import type { ClusterMember, MemberKind } from "../../support/cluster/member.ts";
import { type CommandResult, Conversation, runCommand } from "../../support/command.ts";
import { requireUpstream, requireUpstreamMinor, upstreamEtcdctl } from "../../support/upstream.ts";
import { levelIndexes } from "./comparable.ts";

const session: readonly string[] = [
  "set /message hello",
  "get /message",
  "-o extended get /message",
  "-o json get /message",
  "set /message bye --swap-with-value hello",
  "set /message x --swap-with-value hello",
  "mk /new 1",
  "mk /new 2",
  "mk --in-order /queue job",
  "mkdir /dir",
  "mkdir /dir",
  "setdir /dir2",
  "updatedir /dir2 --ttl 1000",
  "update /message 2",
  "update /none 2",
  "set --ttl 1000 /dir/a 1",
  "set /dir/b/c 2",
  "set /_hidden x",
  "ls",
  "ls /dir",
  "ls --recursive --sort -p /",
  "ls /none",
  "get /dir",
  "get /none",
  "watch --after-index 1 /message",
  "watch --recursive --after-index 1 /dir",
  "rm /dir",
  "rmdir /dir",
  "rm /dir/a",
  "rm --with-value wrong /message",
  "rm --recursive /dir",
  "rmdir /dir2",
  "rm /message",
  "member list",
  "cluster-health",
  "member add m2 x",
  "member remove abc",
  "role add r",
  "role grant r -path /app/* -readwrite",
  "role get r",
  "role list",
  "role revoke r -path /app/* -write",
  "user add root:pw",
  "user add ann:secret",
  "user grant ann -roles r",
  "user get ann",
  "user list",
  "auth enable",
  "set /app/x 1",
  "-u ann:secret set /app/x 1",
  "-u ann:secret get /app/x",
  "-u ann:wrong get /app/x",
  "role list",
  "-u root:pw role list",
  "-u root:pw user revoke ann -roles r",
  "-u root:pw auth disable",
  "user remove ann",
  "role remove r",
];

/** etcdctl also connects to the addresses that members advertise, so they must be right. */
async function start(t: TestContext, kind: MemberKind): Promise<ClusterMember> {
  const cluster = await Cluster.start({ members: [{ kind }], args: ["--enable-v2"] });
  t.after(() => cluster.dispose());
  return cluster.members[0]!;
}

async function runEtcdctl(server: ClusterMember, line: string): Promise<CommandResult> {
  const env = { ETCDCTL_API: "2", ETCDCTL_ENDPOINTS: `http://${server.endpoint}` };
  const output = await runCommand(upstreamEtcdctl, line.split(" "), { env });
  const masked = (text: string): string =>
    text
      .replaceAll(server.endpoint, "<endpoint>")
      .replace(/\b[0-9a-f]{14,16}\b/g, "<id>")
      .replace(/peerURLs=\S+/g, "peerURLs=<url>")
      .replace(/"?expiration"?:"[^"]*"/g, "<time>")
      .replace(/TTL: \d+/g, "TTL: <seconds>");
  // Only `--sort` sorts.
  const isList = line.startsWith("ls") && !line.includes("--sort");
  const stdout = isList ? output.stdout.split("\n").sort().join("\n") : output.stdout;
  return { ...output, stdout: masked(stdout), stderr: masked(output.stderr) };
}

test("etcdctl for the v2 API works as with upstream etcd", async (t) => {
  if (requireUpstream(t, "etcdctl") === undefined || !requireUpstreamMinor(t, { max: 4 })) return;
  const [appliance, theirs] = await Promise.all([start(t, "appliance"), start(t, "upstream")]);
  await levelIndexes([appliance, theirs]);
  for (const line of session) {
    const [subject, upstream] = await Promise.all([runEtcdctl(appliance, line), runEtcdctl(theirs, line)]);
    assert.doesNotMatch(upstream.stderr, /unavailable/, line);
    assert.deepEqual(subject, upstream, line);
  }
});

test("etcdctl exec-watch runs a program for each change", async (t) => {
  if (requireUpstream(t, "etcdctl") === undefined || !requireUpstreamMinor(t, { max: 4 })) return;
  const server = await start(t, "appliance");
  const env = { ETCDCTL_API: "2", ETCDCTL_ENDPOINTS: `http://${server.endpoint}` };
  const args = ["exec-watch", "--recursive", "/watched", "--", "env"];
  const watching = new Conversation(upstreamEtcdctl, args, { env });
  t.after(() => watching.kill("SIGKILL"));
  // It does not report when it begins to wait.
  while (!watching.stdout.includes("ETCD_WATCH_ACTION=set")) await runEtcdctl(server, "set /watched 1");
  assert.match(watching.stdout, /^ETCD_WATCH_KEY=\/watched$/m);
  assert.match(watching.stdout, /^ETCD_WATCH_VALUE=1$/m);
});
