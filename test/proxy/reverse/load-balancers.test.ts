// Goal: HAProxy and nginx in front of and behind a proxy change nothing for clients, over gRPC and JSON.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { get } from "node:https";
import { test } from "node:test";
import { type IssuedFiles, TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { freeAddress, loopbackHost } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { type ClientTls, EtcdClient } from "../../support/etcd-client.ts";
import { getText } from "../../support/get-text.ts";
import { joinedPem, requireBalancers, startBalancer } from "./support/load-balancer.ts";
import { ProxyProcess } from "./support/proxy-process.ts";
import { SteadyWatch } from "./support/steady-watch.ts";

const { PutRequest } = etcdserverpb;
const { Put } = services["etcdserverpb.KV"];

/** What an ingress for etcd looks like: gRPC by its path, everything else over HTTP/1.1. */
const nginxServer = (listen: string, to: string, { cert, key }: IssuedFiles): string => `server {
  listen ${listen} ssl http2;
  ssl_certificate ${cert};
  ssl_certificate_key ${key};
  location /etcdserverpb. {
    grpc_pass grpc://${to};
    grpc_read_timeout 1h;
    grpc_send_timeout 1h;
    client_max_body_size 0;
    client_body_timeout 1h;
  }
  location / { proxy_pass http://${to}; }
}`;

/** Writes, watches and sends an HTTP request. */
async function checkFrom(endpoint: string, tls: ClientTls): Promise<void> {
  const client = new EtcdClient(endpoint, tls);
  const write = async () => {
    const request = PutRequest.create({ key: Buffer.from("k"), value: Buffer.from("v") });
    return (await client.request(Put, request)).header!.revision;
  };
  const first = await write();
  const watch = new SteadyWatch(client, first);
  await watch.reached(first);
  const last = await write();
  await watch.reached(last);
  assert.deepEqual(watch.revisions, [first, last]);
  watch.stop();
  client.close();
  const version = await getText(`https://${endpoint}/version`, { tls });
  assert.match(version?.body ?? "", /"etcdserver"/);
}

test("HAProxy and nginx terminate TLS in front of a proxy", async (t) => {
  if (!requireBalancers(t)) return;
  const ca = await TestCa.create(t);
  const issued = await ca.issue("front", { hosts: [loopbackHost, "localhost"] });
  const tls = { caFile: ca.caFile, ...issued };
  await Cluster.with({ members: [{ kind: "appliance" }] }, async ({ members: [member] }) => {
    const proxy = await ProxyProcess.start({ args: ["--proxy-endpoints", member!.clientUrl] });
    try {
      const pem = await joinedPem(issued);
      const { directory } = ca;
      const haproxy = await freeAddress();
      const configuration = `listen etcd
  mode http
  bind ${haproxy} ssl crt ${pem} alpn h2,http/1.1
  server proxy ${proxy.endpoint} proto h2
`;
      await startBalancer(t, { program: "haproxy", directory, listen: haproxy, configuration });
      await checkFrom(haproxy, tls);
      const nginx = await freeAddress();
      await startBalancer(t, {
        program: "nginx",
        directory,
        listen: nginx,
        configuration: nginxServer(nginx, proxy.endpoint, issued),
      });
      await checkFrom(nginx, tls);
    } finally {
      await proxy.dispose();
    }
  });
});

test("members are reached through HAProxy, with TLS passthrough, and through nginx, which terminates it", async (t) => {
  if (!requireBalancers(t)) return;
  const ca = await TestCa.create(t);
  const issued = await ca.issue("all", { hosts: [loopbackHost, "localhost"] });
  const tls = { caFile: ca.caFile, ...issued };
  const directory = ca.directory;
  const check = async (member: ClusterMember, balancer: string): Promise<void> => {
    const files = ["--client-cert-file", issued.cert, "--client-key-file", issued.key];
    const args = ["--proxy-endpoints", `https://${balancer}`, ...files];
    const proxy = await ProxyProcess.start({ tls, args });
    try {
      await checkFrom(proxy.endpoint, tls);
      assert.doesNotMatch(proxy.log, new RegExp(`//${member.endpoint}`));
    } finally {
      await proxy.dispose();
    }
  };
  // Members advertise the load balancer, as they can be reached only through it.
  const haproxy = await freeAddress();
  const secure = { kind: "appliance", tls, args: advertised(haproxy) } as const;
  await Cluster.with({ members: [secure] }, async ({ members: [member] }) => {
    const configuration = `listen etcd
  mode tcp
  bind ${haproxy}
  server member ${member!.endpoint}
`;
    await startBalancer(t, { program: "haproxy", directory, listen: haproxy, configuration });
    await check(member!, haproxy);
  });
  const nginx = await freeAddress();
  const plain = { kind: "appliance", args: advertised(nginx) } as const;
  await Cluster.with({ members: [plain] }, async ({ members: [member] }) => {
    const configuration = nginxServer(nginx, member!.endpoint, issued);
    await startBalancer(t, { program: "nginx", directory, listen: nginx, configuration });
    await check(member!, nginx);
    // A buffered stream of reports would arrive only at its end, after about a minute.
    const request = get(`https://${nginx}/cluster?follow`, {
      ca: await readFile(ca.caFile),
      signal: AbortSignal.timeout(30_000),
    });
    const [reports] = await once(request, "response");
    assert.match(`${await once(reports, "data")}`, /"canPush":true/);
    reports.destroy();
  });
});

function advertised(address: string): readonly string[] {
  return ["--advertise-client-urls", `https://${address}`];
}
