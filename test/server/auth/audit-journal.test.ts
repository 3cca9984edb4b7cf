// Goal: `--audit-log journal` reaches systemd's journal. Method: a real journald beside the server, in a mount
// namespace with a /run of its own, which journalctl reads at the end.
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { freeAddress } from "../../support/addresses.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { loneMemberFlags } from "../../support/etcd-process.ts";
import { getText } from "../../support/get-text.ts";
import { serverCommand } from "../../support/server.ts";
import { skipOutsideCi } from "../../support/skip.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

const journald = "/usr/lib/systemd/systemd-journald";

/** Runs its arguments until a line arrives on stdin, then prints the journal's audit entries. */
const script = `
set -e
mount --make-rprivate /
mount -t tmpfs tmpfs /run
mkdir -p /run/systemd/journal /run/log/journal
${journald} >/dev/null 2>&1 &
until [ -S /run/systemd/journal/socket ]; do sleep 0.02; done
"$@" >/dev/null 2>&1 &
server=$!
read -r _
kill $server
wait $server || true
journalctl --sync
export SYSTEMD_COLORS=0
journalctl --quiet --directory /run/log/journal --output json ETCD_EVENT=audit
`;

const unshare = ["--mount", "--pid", "--fork", "--mount-proc"];

test("the audit log goes to systemd's journal", async (t) => {
  if (!existsSync(journald)) {
    return skipOutsideCi(t, "systemd-journald is missing: apt-get install systemd");
  }
  if (spawnSync("unshare", [...unshare, "true"]).status !== 0) {
    return skipOutsideCi(t, "a mount namespace needs root");
  }
  const endpoint = await freeAddress();
  const server = [
    ...serverCommand("appliance"),
    ...loneMemberFlags(endpoint, await freeAddress()),
    "--data-dir",
    await temporaryDirectory(t),
    "--audit-log",
    "journal",
  ];
  const child = spawn("unshare", [...unshare, "bash", "-c", script, "bash", ...server]);
  t.after(() => child.kill("SIGKILL"));
  const output = text(child.stdout);
  const errors = text(child.stderr);
  await eventually("the server is healthy", async () => {
    return (await getText(`http://${endpoint}/health`))?.status === 200;
  });
  const client = new EtcdClient(endpoint);
  t.after(() => client.close());
  const put = etcdserverpb.PutRequest.create({ key: Buffer.from("a"), value: Buffer.from("Sesame") });
  const { header } = await client.request(services["etcdserverpb.KV"].Put, put);
  child.stdin.end("\n");
  const entries = (await output)
    .split("\n")
    .slice(0, -1)
    .map((line) => JSON.parse(line));
  const entry = entries.find(({ MESSAGE }) => MESSAGE.includes("/etcdserverpb.KV/Put"));
  assert.ok(entry !== undefined, await errors);
  const { time: _, remote, ms: __, ...line } = JSON.parse(entry.MESSAGE);
  assert.match(remote, /^127\./);
  assert.deepEqual(line, {
    method: "/etcdserverpb.KV/Put",
    keys: [{ key: "a" }],
    outcome: "OK",
    revision: header!.revision,
    wrote: true,
  });
  assert.equal(entry.SYSLOG_IDENTIFIER, "etcd");
  assert.equal(entry.PRIORITY, "6");
  assert.ok(!JSON.stringify(entries).includes("Sesame"));
});
