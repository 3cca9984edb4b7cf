import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryDirectory } from "../../../test/support/temporary-directory.ts";
import { editAddresses } from "./edit-addresses.ts";
import { movedFile, toJoinPlan } from "./join-file.ts";
import { addressSettings } from "./local-member.ts";

const [old, next, other] = ["203.0.113.1", "203.0.113.2", "203.0.113.9"] as const;
const urls = (hosts: readonly string[], port = 2379) => hosts.map((host) => `http://${host}:${port}`).join();

for (const { name, before, after = before, from = old, to = next, isOffline = false } of [
  { name: "a wildcard stays", before: ["0.0.0.0"] },
  { name: "an IPv6 wildcard stays offline", before: ["[::]"], to: "db.example", isOffline: true },
  { name: "further listeners stay", before: ["127.0.0.1", old, other], after: ["127.0.0.1", next, other] },
  { name: "a lost address is dropped offline", before: [old, other], after: [next], isOffline: true },
  { name: "a host name needs a wildcard", before: ["127.0.0.1", old], after: ["0.0.0.0"], to: "db.example" },
  { name: "localhost stays", before: ["localhost"], after: ["localhost", next], from: "localhost" },
  { name: "a repeat changes nothing", before: [next, other], from: next },
]) {
  test(`when a member moves, ${name}`, async (t) => {
    const file = join(await temporaryDirectory(t), "etcd.conf");
    const describe = (address: string, listen: readonly string[]) => `ETCD_NAME=m1
ETCD_LISTEN_CLIENT_URLS=${urls(listen)}
ETCD_LISTEN_PEER_URLS=${urls(listen, 2380)}
ETCD_LISTEN_METRICS_URLS=http://localhost:2381
ETCD_ADVERTISE_CLIENT_URLS=${urls([address, "vip.example"])}
ETCD_INITIAL_ADVERTISE_PEER_URLS=${urls([address], 2380)}
ETCD_INITIAL_CLUSTER=m1=${urls([address], 2380)}
ETCD_INITIAL_CLUSTER_STATE=existing
`;
    await writeFile(file, describe(from, before));
    const moved = movedFile({ name: "m1", clientUrls: [urls([from])], peerUrls: [urls([from], 2380)] }, to);
    const planned = addressSettings(toJoinPlan(moved, file), `m1=${urls([to], 2380)}`);
    const { config, listeners } = await editAddresses(file, planned, { isOffline });
    assert.equal(config.configFile?.bytes.toString(), describe(to, after));
    assert.equal(listeners.includes(`ETCD_LISTEN_CLIENT_URLS=${urls(after)}`), after !== before);
  });
}
