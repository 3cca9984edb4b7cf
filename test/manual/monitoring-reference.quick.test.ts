// @reads tree
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { formatFindingReference } from "./finding-reference.ts";
import { formatMetricReference } from "./metric-reference.ts";

const pages = { "findings.md": formatFindingReference(), "metrics.md": await formatMetricReference() };

for (const [name, text] of Object.entries(pages)) {
  test(`docs/reference/${name} matches the source`, () => {
    const file = new URL(`../../docs/reference/${name}`, import.meta.url);
    if (process.env.REWRITE_DOCS === "1") writeFileSync(file, text);
    assert.equal(readFileSync(file, "utf8"), text);
  });
}

test("the reference has added metrics with their labels, and leaves out upstream's", () => {
  const text = pages["metrics.md"];
  for (const added of ["etcd_client_memory_used_bytes{kind}", "nodejs_eventloop_utilization", "etcd_backup_kept"]) {
    assert.ok(text.includes(added), added);
  }
  for (const known of ["etcd_server_has_leader", "etcd_network_peer_sent_bytes_total", "grpc_server_"]) {
    assert.ok(!text.includes(known), known);
  }
});

test("the findings have doctor's own remedies, and the alerts that report them", () => {
  const findRow = (code: string) => pages["findings.md"].split("\n").find((line) => line.startsWith(`| \`${code}\``))!;
  assert.match(findRow("disk-full"), /`EtcdDiskFull`.*Free space on the disk/);
  assert.match(findRow("member-unstarted"), /etcdctl member remove MEMBER_ID\./);
  assert.match(findRow("server-unreachable"), /`EtcdMemberDown`.*`refused`: run systemctl start etcd/);
});
