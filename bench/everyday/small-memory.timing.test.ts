import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";

// Read when the modules of the benchmark are loaded.
process.env.ETCD_APPLIANCE = join(import.meta.dirname, "../../dist/test/bin/etcd");
const { rows } = await import("./small-memory.ts");

for (const row of rows) {
  test(`${row.name} stays within the limit`, { skip: row.unavailable?.() }, async () => {
    const { value } = await row.run("appliance", 0);
    assert.ok(value > 0 && value <= row.target, `${value} ${row.unit}`);
  });
}
