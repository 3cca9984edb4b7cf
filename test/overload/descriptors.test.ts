// Members and proxies whose clients open more connections than there are file descriptors.
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { type TestContext, test } from "node:test";
import { freeAddress } from "../support/addresses.ts";
import { eventually } from "../support/cluster/eventually.ts";
import { EtcdProcess, loneMemberFlags } from "../support/etcd-process.ts";
import { getText } from "../support/get-text.ts";
import { ownCommand } from "../support/own-command.ts";
import { TestServer } from "../support/server.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";

const descriptorsMax = 160;

/** undefined: the server closed the connection. */
function openServed(endpoint: string): Promise<Socket | undefined> {
  const [host, port] = endpoint.split(":");
  const socket = connect(Number(port), host!).on("error", () => {});
  socket.write("GET /health HTTP/1.1\r\nHost: localhost\r\n\r\n");
  return new Promise((resolve) => socket.on("data", () => resolve(socket)).on("close", () => resolve(undefined)));
}

async function checkReserve(t: TestContext, args: readonly string[], { client, metrics }: Record<string, string>) {
  const limited = ["sh", "-c", `ulimit -n ${descriptorsMax} && exec "$@"`, "sh"];
  const server = new EtcdProcess([...limited, ...ownCommand("etcd"), ...args]);
  t.after(() => server.kill());
  const sockets = [await eventually("it serves", () => openServed(client!))];
  for (let socket = await openServed(client!); socket !== undefined; socket = await openServed(client!)) {
    sockets.push(socket);
  }
  const free = descriptorsMax - readdirSync(`/proc/${server.child.pid}/fd`).length;
  assert.ok(sockets.length >= 20 && free >= 20, `${sockets.length} connections left ${free} descriptors`);
  assert.ok(await server.log.shows(/refused a connection/, { from: 0 }));
  if (metrics !== undefined) {
    const page = await getText(`http://${metrics}${args[0] === "grpc-proxy" ? "/proxy" : ""}/metrics`);
    assert.match(page?.body ?? "", /^etcd_network_connections_refused_total\{listener="client"\} 1$/m);
  }
  for (const socket of sockets) socket.destroy();
  for (const _ of sockets) {
    const socket = await eventually("it serves as many clients again", () => openServed(client!));
    t.after(() => socket.destroy());
  }
}

async function startMember(t: TestContext): Promise<string> {
  const listen = { client: await freeAddress(), peer: await freeAddress() };
  const member = await TestServer.start("appliance", [], { listen, advertised: listen });
  t.after(() => member.stop());
  return member.endpoint;
}

for (const threads of [0, 1]) {
  test(`a member with ${threads} I/O threads keeps a reserve of descriptors`, async (t) => {
    const [client, metrics] = [await freeAddress(), await freeAddress()];
    const flags = [`--io-threads=${threads}`, `--listen-metrics-urls=http://${metrics}`];
    flags.push(`--data-dir=${await temporaryDirectory(t)}`, ...loneMemberFlags(client, await freeAddress()));
    await checkReserve(t, flags, { client, metrics });
  });
}

test("a reverse proxy keeps a reserve of descriptors", async (t) => {
  const [client, metrics] = [await freeAddress(), await freeAddress()];
  const flags = ["--proxy=on", `--proxy-endpoints=http://${await startMember(t)}`];
  flags.push(`--listen-client-urls=http://${client}`, `--listen-metrics-urls=http://${metrics}`);
  await checkReserve(t, [...flags, `--data-dir=${await temporaryDirectory(t)}`], { client, metrics });
});

test("a gRPC proxy keeps a reserve of descriptors", async (t) => {
  const [client, metrics] = [await freeAddress(), await freeAddress()];
  const flags = [`--endpoints=${await startMember(t)}`, `--listen-addr=${client}`, `--metrics-addr=http://${metrics}`];
  await checkReserve(t, ["grpc-proxy", "start", ...flags], { client, metrics });
});

test("a gateway keeps a reserve of descriptors", async (t) => {
  const client = await freeAddress();
  const flags = [`--endpoints=${await startMember(t)}`, `--listen-addr=${client}`];
  await checkReserve(t, ["gateway", "start", ...flags], { client });
});
