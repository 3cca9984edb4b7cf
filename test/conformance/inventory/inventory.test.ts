// The appliance has every command, flag, feature gate, metric and error of upstream etcd 3.4 to 3.7, as recorded by
// `npm run record`. For a new release, change `inventoryVersions`, record, and close the gaps that this test lists.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { listAppliance } from "./appliance-inventory.ts";
import { intendedDifferences } from "./intended-differences.ts";
import { inventoryFile, inventoryVersions } from "./lines.ts";

function readInventory(version: string): string[] {
  return readFileSync(inventoryFile(version), "utf8").trimEnd().split("\n");
}

async function findMissing(version: string): Promise<string[]> {
  const appliance = await listAppliance(version);
  return readInventory(version).filter((line) => !appliance.has(line));
}

const intended = new Set(intendedDifferences.map(({ line }) => line));

for (const version of inventoryVersions) {
  test(`the appliance has everything of upstream etcd ${version}, except for intended differences`, async () => {
    const missing = await findMissing(version);
    assert.deepEqual(
      missing.filter((line) => !intended.has(line)),
      [],
    );
  });
}

test("every intended difference still exists", async () => {
  const missing = new Set((await Promise.all(inventoryVersions.map(findMissing))).flat());
  assert.deepEqual([...intended.difference(missing)], []);
});

test("no kind of fact is lost because upstream has changed the form of its help or sources", () => {
  const newest = readInventory(inventoryVersions.at(-1)!);
  for (const [prefix, countMin] of Object.entries({
    "command etcdctl ": 55,
    "command etcdutl ": 7,
    "flag etcd --": 100,
    "flag etcd gateway start ": 7,
    "flag etcd grpc-proxy start ": 30,
    "flag etcdctl --": 20,
    "flag etcdctl get ": 15,
    "flag etcdutl ": 15,
    "gate ": 11,
    "metric etcd_": 100,
    "metric grpc_": 4,
    "error ": 60,
  })) {
    const count = newest.filter((line) => line.startsWith(prefix)).length;
    assert.ok(count >= countMin, `${count} lines begin with "${prefix}"; expected at least ${countMin}`);
  }
});
