import assert from "node:assert/strict";
import { test } from "node:test";
import { ownCommand } from "../../test/support/own-command.ts";

// Read when the modules of the benchmark are loaded.
process.env.ETCD_APPLIANCE = ownCommand("etcd")[0];
const { rows } = await import("./small-memory.ts");

for (const row of rows) {
  test(`${row.name} stays within the limit`, { skip: row.unavailable?.() }, async () => {
    const { value } = await row.run("appliance", 0);
    assert.ok(value > 0 && value <= row.target, `${value} ${row.unit}`);
  });
}
