// Metrics have the values of what a member has done.
import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { startSubProgram } from "../proxy/grpc/support/sub-program.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { EtcdClient } from "../support/etcd-client.ts";
import { getText } from "../support/get-text.ts";
import { TestServer } from "../support/server.ts";

const { PutRequest, RangeRequest, TxnRequest, WatchCreateRequest, WatchRequest } = etcdserverpb;
const { Put, Range, Txn } = services["etcdserverpb.KV"];
const { Watch } = services["etcdserverpb.Watch"];
const key = Buffer.from("k");

/** @returns a function for the value of the first series with this name and these labels; NaN if there is none */
async function scrape(endpoint: string): Promise<(name: string, ...labels: string[]) => number> {
  const lines = (await getText(`http://${endpoint}/metrics`))!.body.split("\n");
  return (name, ...labels) => {
    const line = lines.find((one) => one.split(/[{ ]/)[0] === name && labels.every((label) => one.includes(label)));
    return Number(line?.split(" ").at(-1));
  };
}

test("requests, watches, feature gates and snapshots show in the metrics", async (t) => {
  const server = await TestServer.start("appliance", [
    "--feature-gates=PriorityRequest=true,FastLeaseKeepAlive=false",
    "--experimental-enable-lease-checkpoint",
    "--watch-progress-notify-interval=100ms",
    "--snapshot-count=2",
  ]);
  t.after(() => server.stop());
  const proxy = await startSubProgram(t, "grpc-proxy", ["--endpoints", server.endpoint]);
  const [direct, proxied] = [new EtcdClient(server.endpoint), new EtcdClient(proxy.address)];
  t.after(() => [direct, proxied].map((client) => client.close()));
  const watching = proxied.stream(Watch).on("error", () => undefined);
  watching.write(WatchRequest.create({ createRequest: WatchCreateRequest.create({ key, progressNotify: true }) }));
  await once(watching, "data");
  const event = new Promise<void>((resolve) => {
    watching.on("data", ({ events }: etcdserverpb.WatchResponse) => events.length > 0 && resolve());
  });
  await direct.request(Put, PutRequest.create({ key, value: Buffer.alloc(100_000) }));
  await event;

  await t.test("the traffic of an open stream is counted, at the member and at the gRPC proxy", async () => {
    for (const endpoint of [server.endpoint, proxy.address]) {
      const value = await scrape(endpoint);
      assert.ok(value("etcd_network_client_grpc_sent_bytes_total") > 100_000);
      assert.ok(value("grpc_server_msg_sent_total", '"etcdserverpb.Watch"') >= 2);
      assert.ok(value("grpc_server_msg_received_total", '"etcdserverpb.Watch"') >= 1);
    }
  });

  await t.test("durations are recorded by type and success", async () => {
    const before = await scrape(server.endpoint);
    await direct.request(Range, RangeRequest.create({ key }));
    await direct.request(Range, RangeRequest.create({ key, serializable: true }));
    await direct.call(Range, RangeRequest.create({ key, revision: 99n }));
    await direct.request(Txn, TxnRequest.create());
    const after = await scrape(server.endpoint);
    const rise = (name: string, ...labels: string[]) => after(name, ...labels) - (before(name, ...labels) || 0);
    const requests = "etcd_server_request_duration_seconds_count";
    assert.equal(after(requests, '"Put"', '"true"'), 1);
    assert.equal(after("grpc_server_msg_received_total", '"Put"'), 1);
    assert.equal(rise(requests, '"ReadonlyTxn"', '"true"'), 1);
    for (const [success, count] of [
      ['"true"', 2],
      ['"false"', 1],
    ] as const) {
      assert.equal(rise(requests, '"Range"', success), count);
      assert.equal(rise("etcd_server_range_duration_seconds_count", success), count);
    }
  });

  await t.test("each part of the watch send loop, and of saving a snapshot, is timed", async () => {
    const notified = direct.stream(Watch).on("error", () => undefined);
    notified.write(WatchRequest.create({ createRequest: WatchCreateRequest.create({ key, progressNotify: true }) }));
    const names = [
      ...[
        "watch_stream_duration",
        "watch_stream_duration_per_event",
        "control_stream_duration",
        "progress_duration",
      ].map((part) => `etcd_debugging_server_watch_send_loop_${part}_seconds_sum`),
      "etcd_debugging_snap_save_marshalling_duration_seconds_sum",
      "etcd_debugging_snap_save_total_duration_seconds_sum",
      "etcd_snap_fsync_duration_seconds_sum",
    ];
    for (const name of names) await eventually(`${name} rises`, async () => (await scrape(server.endpoint))(name) > 0);
  });

  await t.test("feature gates have their effective values, and a lone member knows itself", async () => {
    const value = await scrape(server.endpoint);
    const gates = ["PriorityRequest", "FastLeaseKeepAlive", "LeaseCheckpoint", "CompactHashCheck"];
    assert.deepEqual(
      gates.map((name) => value("etcd_server_feature_enabled", `"${name}"`)),
      [1, 0, 1, 0],
    );
    assert.equal(value("etcd_network_known_peers", 'Remote="8e9e05c52164694d"'), 1);
  });
});
