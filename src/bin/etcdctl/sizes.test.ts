import assert from "node:assert/strict";
import { test } from "node:test";
import { listPortableSettings } from "../../admin/init/operator-settings.ts";
import { expandSize } from "../../platform/base/index.ts";
import { fakeIo } from "../../platform/cli/testing/fake-io.ts";
import { checkSettings } from "../../platform/config/index.ts";
import { runEtcdctl } from "./commands.ts";

function resolveEverySource(value: string) {
  const readFile = async () => Buffer.from(`quota-backend-bytes: ${value}\n`);
  return Promise.all([
    checkSettings({ argv: [`--quota-backend-bytes=${value}`], env: {}, readFile }),
    checkSettings({ argv: [], env: { ETCD_QUOTA_BACKEND_BYTES: value }, readFile }),
    checkSettings({ argv: ["--config-file=etcd.yml"], env: {}, readFile }),
  ]);
}

test("a size may have a unit in every source, and reaches other machines as it was written", async () => {
  for (const [text, bytes] of Object.entries({
    "8GiB": 2 ** 33,
    "010 KiB": 10_240,
    "1TiB": 2 ** 40,
    "0x1B": 27,
    "+5": 5,
  })) {
    for (const { resolution } of await resolveEverySource(text)) {
      assert.equal(resolution?.settings.quotaBackendBytes, bytes);
      assert.equal(Number(expandSize(listPortableSettings(resolution).ETCD_QUOTA_BACKEND_BYTES!)), bytes);
    }
  }
});

test("the error for an invalid size names the units", async () => {
  for (const text of ["8G", "8GB", "1.5GiB", "-1GiB", "GiB", "9999999999TiB"]) {
    for (const { errors } of await resolveEverySource(text)) assert.match(errors[0]!.message, /such as 8GiB/);
  }
});

test("the size flags of the tools accept the same units", async () => {
  const io = fakeIo({});
  assert.equal(await runEtcdctl(["--max-request-bytes=4MiB", "--max-recv-bytes=1GiB", "version"], io), 0);
  assert.notEqual(await runEtcdctl(["--max-request-bytes=4M", "version"], io), 0);
  assert.match(io.stderrText, /max-request-bytes.*such as 8GiB/);
});
