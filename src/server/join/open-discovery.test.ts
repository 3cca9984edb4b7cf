import assert from "node:assert/strict";
import { test } from "node:test";
import { runIn } from "../../platform/config/testing/resolve-in-test.ts";
import { BootstrapError } from "./bootstrap-error.ts";
import { TransientDiscoveryError } from "./discover-cluster.ts";
import { openDiscovery } from "./open-discovery.ts";
import { FakeEtcd } from "./testing/fake-etcd.ts";

async function open(...argv: string[]) {
  const { settings } = await runIn({ argv });
  return openDiscovery(settings);
}

test("without its settings, there is no discovery service", async () => {
  assert.equal(await open("--initial-cluster=default=http://a:1"), undefined);
});

test("a URL means v2 discovery, with the token at its end", async () => {
  const service = await open("--discovery=http://discovery.test/v2/keys/tok");
  assert.ok(service !== undefined);
  assert.equal(service.name, "http://discovery.test/v2/keys/tok");
  assert.equal(service.token, "http://discovery.test/v2/keys/tok");
  service.close();
});

test("an invalid URL is rejected", async () => {
  await assert.rejects(open("--discovery=ftp://discovery.test/tok"), BootstrapError);
});

test("endpoints and a token mean v3 discovery at the cluster there", async (t) => {
  const etcd = new FakeEtcd();
  const endpoint = await etcd.listen(t);
  etcd.put("/_etcd/registry/tok/_config/size", "5");
  const service = await open(`--discovery-endpoints=${endpoint}`, "--discovery-token=tok");
  assert.ok(service !== undefined);
  t.after(() => service.close());
  assert.equal(service.token, "tok");
  assert.equal(await service.size(), "5");
});

test("a service that does not respond fails after the configured time", async (t) => {
  const etcd = new FakeEtcd();
  const endpoint = await etcd.listen(t);
  etcd.silence();
  const service = await open(
    `--discovery-endpoints=${endpoint}`,
    "--discovery-token=tok",
    "--discovery-request-timeout=100ms",
  );
  assert.ok(service !== undefined);
  t.after(() => service.close());
  await assert.rejects(service.size(), TransientDiscoveryError);
});
