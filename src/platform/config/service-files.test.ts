import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeServiceFile, ignoredLineWarnings } from "./service-files.ts";
import { readServiceSettings } from "./service-settings.ts";

test("what systemd ignores in a file causes a warning, and its data directory is still known", () => {
  const line = "ETCD_DATA_DIR=/srv/etcd\r\n";
  const cases = [
    [Buffer.from(`\ufeff${line}`), /byte-order mark/],
    [Buffer.from(`\ufeff${line}`, "utf16le"), /not UTF-8/],
    [Buffer.from(`export ${line}`), /begins with export/],
  ] as const;
  for (const [bytes, advice] of cases) {
    const files = [decodeServiceFile("etcd.conf", bytes)];
    const { environment, dataDirs } = readServiceSettings(files);
    for (const warnings of [ignoredLineWarnings(files), environment.warnings]) {
      assert.equal(warnings.length, 1);
      assert.match(warnings[0]!.message, advice);
    }
    assert.deepEqual(
      environment.givens.map(({ text }) => text),
      ["/var/lib/etcd/default"],
    );
    assert.match(JSON.stringify(dataDirs), /\/srv\/etcd/);
  }
});

test("a byte-order mark before a comment does no harm", () => {
  const files = [decodeServiceFile("etcd.conf", Buffer.from("\ufeff# The member\nETCD_NAME=m1\n"))];
  assert.deepEqual([ignoredLineWarnings(files), readServiceSettings(files).environment.warnings], [[], []]);
});
