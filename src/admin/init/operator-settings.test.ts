import assert from "node:assert/strict";
import { test } from "node:test";
import { checkSettings } from "../../platform/config/index.ts";
import { formatClusterFile, parseClusterFile } from "../backup/cluster-file.ts";
import { initArguments } from "../restore/prepare-machine.ts";
import { listEdits, listPortableSettings, localizeSettings, parseSettingOperands } from "./operator-settings.ts";

const toMap = (values: object) => new Map<string, string>(Object.entries(values));

test("a rebuilt machine gets the chosen settings at its own address, and nothing of the lost machine", async () => {
  const env = {
    ETCD_NAME: "m1",
    ETCD_WAL_DIR: "/wal",
    ETCD_ADVERTISE_CLIENT_URLS: "http://10.0.0.1:2379",
    ETCD_LISTEN_METRICS_URLS: "http://10.0.0.1:2381,http://127.0.0.1:2381",
    ETCD_FORCE_NEW_CLUSTER: "true",
    ETCD_DISCOVERY_PASSWORD: "secret",
  };
  const { resolution } = await checkSettings({ argv: ["--max-txn-ops=500"], env, readFile: assert.fail });
  const settings = listPortableSettings(resolution!);
  const members = [{ id: "1", name: "m1", peerUrls: ["http://10.0.0.1:2380"], clientUrls: [], isLearner: false }];
  const text = await formatClusterFile({ clusterId: "1", members }, { sharedCaFile: undefined, settings });
  const operands = initArguments(parseClusterFile(text, "file"))!.slice(5);
  assert.deepEqual(Object.fromEntries(localizeSettings(parseSettingOperands(operands), "fd00::2")), {
    ETCD_LISTEN_METRICS_URLS: "http://[fd00::2]:2381,http://127.0.0.1:2381",
    ETCD_MAX_TXN_OPS: "500",
  });
});

test("operands must be settings that init does not generate", () => {
  assert.throws(() => parseSettingOperands(["ETCD_LOG_LEVL=warn"]), /"ETCD_LOG_LEVL" sets no setting/);
  assert.throws(() => parseSettingOperands(["ETCD_LOG_LEVEL"]), /sets no setting/);
  assert.throws(() => parseSettingOperands(["ETCD_NAME=m1"]), /follows from the flags/);
});

test("the operator's listeners stay until the advertised address changes", () => {
  const existing = toMap({ ETCD_LISTEN_CLIENT_URLS: "all", ETCD_ADVERTISE_CLIENT_URLS: "a", ETCD_WAL_DIR: "/wal" });
  const at = (url: string) => toMap({ ETCD_LISTEN_CLIENT_URLS: url, ETCD_ADVERTISE_CLIENT_URLS: url });
  assert.equal(listEdits(existing, at("a")).size, 0);
  assert.deepEqual(listEdits(existing, at("b")), at("b"));
});

test("a proxy keeps the URLs that it advertises, unless its listeners change", () => {
  const proxy = (url: string) => new Map(Object.entries({ ETCD_PROXY: "on", ETCD_LISTEN_CLIENT_URLS: url }));
  const existing = proxy("a").set("ETCD_ADVERTISE_CLIENT_URLS", "a");
  assert.equal(listEdits(existing, proxy("a")).size, 0);
  assert.equal(listEdits(existing, proxy("b")).get("ETCD_ADVERTISE_CLIENT_URLS"), "");
});
