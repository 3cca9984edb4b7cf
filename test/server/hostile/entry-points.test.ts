// Goal: no request causes an unexpected exception in a member or a proxy. Method: structured random requests to every
// port, first with and then without authentication; none may hang, and afterwards every process still serves and has
// logged no internal error. TEST_SEED selects other requests, FUZZ_REQUESTS their number for each port.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { testSeed as seed } from "../../../src/platform/base/testing/test-run.ts";
import { listen } from "../../../src/server/peer/testing/test-peer.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { startSubProgram } from "../../proxy/grpc/support/sub-program.ts";
import { startProxiedServer } from "../../proxy/reverse/support/proxied-server.ts";
import { ProxyProcess } from "../../proxy/reverse/support/proxy-process.ts";
import { freeAddress } from "../../support/addresses.ts";
import { EtcdClient } from "../../support/etcd-client.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startUsers } from "../auth/support/users.ts";
import { clientPaths, type FuzzRequest, type InputOptions, Inputs, peerPaths } from "./fuzz/inputs.ts";
import { send } from "./fuzz/send.ts";

const requestsPerPort = Number(process.env.FUZZ_REQUESTS ?? 400);
const concurrency = 32;
const { Range } = services["etcdserverpb.KV"];

/** @returns how many got a response */
async function sendAll(endpoint: string, requests: readonly FuzzRequest[]): Promise<number> {
  const queue = requests.values();
  let responses = 0;
  const work = async (): Promise<void> => {
    for (const request of queue) if (await send(endpoint, request)) responses++;
  };
  await Promise.all(Array.from({ length: concurrency }, work));
  return responses;
}

test("random requests to every port cause no internal error", async (t) => {
  t.diagnostic(`TEST_SEED=${seed}`);
  const directory = await temporaryDirectory(t);
  const limits = join(directory, "limits.yml");
  await writeFile(limits, "default: { bytes-in-flight: 1MiB, watches: 20, prefixes: { a: { keys: 3, bytes: 4KiB } } }");
  const place = { client: await freeAddress(), peer: await freeAddress() };
  const metrics = await freeAddress();
  const { server, proxy } = await startProxiedServer(t, "appliance", {
    place,
    args: [
      "--enable-v2",
      "--console",
      "--listen-metrics-urls",
      `http://${metrics}`,
      "--audit-log",
      join(directory, "audit.log"),
      "--limits-file",
      limits,
    ],
  });
  const toMember = ["--endpoints", server.endpoint];
  const [readonly, grpcProxy, gateway] = await Promise.all([
    ProxyProcess.start({ args: ["--proxy=readonly", "--proxy-endpoints", `http://${server.endpoint}`] }),
    startSubProgram(t, "grpc-proxy", [...toMember, "--namespace", "a/", "--experimental-leasing-prefix", "owners/"]),
    startSubProgram(t, "gateway", toMember),
  ]);
  t.after(() => readonly.dispose());

  const inputs = new Inputs(new SeededRandom(seed));
  const [grpc, json, http] = [() => inputs.grpc(), () => inputs.json(), () => inputs.http(clientPaths)];
  const clusterId = (await proxy.client.request(Range, etcdserverpb.RangeRequest.create({ key: Buffer.from("a") })))
    .header!.clusterId;
  const peer = (): FuzzRequest => {
    const request = inputs.http(peerPaths);
    return {
      ...request,
      protocol: "http1",
      headers: [...request.headers, ["x-etcd-cluster-id", clusterId.toString(16)]],
    };
  };
  const ports = [
    { endpoint: server.endpoint, kinds: [grpc, json, http], share: 3 },
    { endpoint: proxy.endpoint, kinds: [grpc, json, http], share: 1 },
    { endpoint: readonly.endpoint, kinds: [grpc, json, http], share: 0.5 },
    { endpoint: grpcProxy.address, kinds: [grpc, grpc, grpc, http], share: 1 },
    { endpoint: gateway.address, kinds: [grpc, http], share: 0.2 },
    { endpoint: metrics, kinds: [() => ({ ...http(), protocol: "http1" }) as const], share: 0.2 },
    { endpoint: place.peer, kinds: [peer], share: 1 },
  ];
  const fuzz = async (more: FuzzRequest["headers"]): Promise<void> => {
    for (const { endpoint, kinds, share } of ports) {
      const requests = Array.from({ length: (share * requestsPerPort) / 2 }, () => inputs.pick(kinds)());
      const sent = requests.map((request) => ({ ...request, headers: [...request.headers, ...more] }));
      const responses = await sendAll(endpoint, sent);
      assert.ok(!server.hasExited, `TEST_SEED=${seed}: the member crashed:\n${server.logTail}`);
      assert.ok(responses > sent.length / 4, `only ${responses} of ${sent.length} requests reached ${endpoint}`);
    }
  };
  const everything = [{ kind: "READWRITE", key: "\0", end: "\0" }] as const;
  const { client, as } = await startUsers(server.endpoint, { fuzzer: everything });
  t.after(() => client.close());
  await fuzz([["authorization", as("fuzzer").options.metadata!.token!]]);
  await as("root").request(services["etcdserverpb.Auth"].AuthDisable, etcdserverpb.AuthDisableRequest.create());
  await fuzz([]);

  const logs = [server.logTail, proxy.log, readonly.log, grpcProxy.process.log.text, gateway.process.log.text];
  for (const log of logs)
    assert.deepEqual(
      log.split("\n").filter((line) => /internal error/.test(line)),
      [],
      `TEST_SEED=${seed}`,
    );
  for (const endpoint of [server.endpoint, proxy.endpoint, readonly.endpoint, grpcProxy.address, gateway.address]) {
    const reader = new EtcdClient(endpoint);
    t.after(() => reader.close());
    await reader.request(Range, etcdserverpb.RangeRequest.create({ key: Buffer.from("a") }));
  }
  const pages = [
    `${metrics}/metrics`,
    `${proxy.endpoint}/metrics`,
    `${readonly.endpoint}/metrics`,
    `${grpcProxy.address}/proxy/metrics`,
  ];
  for (const page of pages) {
    const [line] = /^etcd_server_internal_errors_total .*/m.exec(await (await fetch(`http://${page}`)).text()) ?? [];
    assert.equal(line, "etcd_server_internal_errors_total 0", `TEST_SEED=${seed}: ${page}`);
  }
});

/** A member for requests after which it may rightly serve nothing but its metrics. */
async function startDisposable(t: TestContext) {
  t.diagnostic(`TEST_SEED=${seed}`);
  const server = await TestServer.start("appliance");
  t.after(() => server.stop());
  const client = new EtcdClient(server.endpoint);
  t.after(() => client.close());
  const random = new SeededRandom(seed);
  const fuzz = async (
    options: InputOptions,
    { count = requestsPerPort / 2, headers = [] }: { count?: number; headers?: FuzzRequest["headers"] } = {},
  ): Promise<void> => {
    const inputs = new Inputs(random, options);
    const requests = Array.from({ length: count }, (_, n) => {
      const request = n % 2 === 0 ? inputs.grpc() : inputs.json();
      return { ...request, headers: [...request.headers, ...headers] };
    });
    const responses = await sendAll(server.endpoint, requests);
    const details = `TEST_SEED=${seed}:\n${server.logTail}`;
    assert.ok(!server.hasExited, `the member crashed with ${details}`);
    assert.ok(responses > count / 4, `only ${responses} of ${count} requests got a response`);
    const page = await (await fetch(`http://${server.endpoint}/metrics`)).text();
    assert.match(page, /^etcd_server_internal_errors_total 0$/m, details);
  };
  return { server, client, fuzz };
}

test("random alarms, downgrades and defragmentations between writes cause no internal error", async (t) => {
  const { client, fuzz } = await startDisposable(t);
  const { header } = await client.request(Range, etcdserverpb.RangeRequest.create({ key: Buffer.from("a") }));
  const valid = { validTexts: ["3.6", "3.6.0", "3.7.0", "3.5"], validNumbers: [header!.memberId, 1n, 2n] };
  await fuzz({ methods: /^(Downgrade|Defragment|Put|Txn|Compact)$/, ...valid });
  await fuzz({ methods: /^(Alarm|Downgrade|Defragment|Put|LeaseGrant|Status)$/, ...valid });
});

test("enabling and disabling authentication between random requests causes no internal error", async (t) => {
  const { server, fuzz } = await startDisposable(t);
  const { client, as } = await startUsers(server.endpoint, {});
  t.after(() => client.close());
  const headers = [["authorization", as("root").options.metadata!.token!]] as const;
  await fuzz({ methods: /^(Auth(Enable|Disable|Status)|Put|Range|UserList)$/ }, { headers });
});

test("random membership changes cause no internal error", async (t) => {
  const { client, fuzz } = await startDisposable(t);
  const startPeer = () => listen(t, (socket) => socket.destroy());
  const validTexts = await Promise.all([startPeer(), startPeer(), startPeer()]);
  const { members } = await client.request(
    services["etcdserverpb.Cluster"].MemberAdd,
    etcdserverpb.MemberAddRequest.create({ peerUrls: [await startPeer()], isLearner: true }),
  );
  const validNumbers = members.map(({ id }) => id);
  await fuzz({ methods: /^Member(Update|Promote|List)$/, validTexts, validNumbers });
  await fuzz({ methods: /^Member/, validNumbers });
  // A new voter costs the quorum. These requests are sent together, so that their timeouts overlap.
  await fuzz({ methods: /^MemberAdd$/, validTexts }, { count: concurrency });
});
