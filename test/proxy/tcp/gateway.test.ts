// `etcd gateway start` in front of small servers of the test.
import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { type TestContext, test } from "node:test";
import { RsaCa } from "../../../src/client/core/testing/certificates.ts";
import { freeAddress, loopbackHost } from "../../support/addresses.ts";
import { requireNamespaces } from "../../support/cluster/network/ip.ts";
import { runCommand } from "../../support/command.ts";
import { withDnsZone } from "../../support/dns-server.ts";
import { ownCommand } from "../../support/own-command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { startSubProgram } from "../grpc/support/sub-program.ts";
import { startTlsEcho } from "../grpc/support/tls-echo.ts";

/** Sends its name, then echoes its input; sends "bye" once the client has half-closed the connection. */
async function startEcho(t: TestContext, name: string, address?: string): Promise<string> {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    socket.on("error", () => {});
    socket.write(`${name}:`);
    socket.on("data", (bytes) => socket.write(bytes));
    socket.on("end", () => socket.end("bye"));
  });
  return listenUntilEnd(t, server, address);
}

async function listenUntilEnd(t: TestContext, server: Server, address?: string): Promise<string> {
  const sockets = new Set<Socket>();
  server.on("connection", (socket) => sockets.add(socket));
  const given = address ?? (await freeAddress());
  server.listen(Number(given.split(":")[1]), loopbackHost);
  await once(server, "listening");
  t.after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return `${loopbackHost}:${(server.address() as AddressInfo).port}`;
}

function dial(address: string): Socket {
  const [host, port] = address.split(":");
  return connect({ host: host!, port: Number(port), allowHalfOpen: true });
}

async function conversation(address: string, output: string): Promise<string> {
  const socket = dial(address);
  // The gateway may hang up before it has read anything.
  socket.on("error", () => {});
  socket.end(output);
  let heard = "";
  socket.on("data", (bytes: Buffer) => {
    heard += bytes.toString("latin1");
  });
  await new Promise((resolve) => socket.once("close", resolve));
  return heard;
}

test("clients get the endpoints round-robin, and may half-close the connection", async (t) => {
  const endpoints = [await startEcho(t, "one"), await startEcho(t, "two")];
  const { address } = await startSubProgram(t, "gateway", ["--endpoints", `http://${endpoints[0]},${endpoints[1]}`]);
  const heard: string[] = [];
  for (const output of ["a", "b", "c", "d"]) heard.push(await conversation(address, output));
  assert.deepEqual(heard, ["one:abye", "two:bbye", "one:cbye", "two:dbye"]);
});

test("a large transfer waits for its reader", async (t) => {
  const bytes = 64 * 1024 * 1024;
  const sink = createServer({ allowHalfOpen: true }, (socket) => {
    let received = 0;
    socket.on("data", (piece) => {
      received += piece.length;
    });
    socket.on("end", () => socket.end(String(received)));
  });
  const { address } = await startSubProgram(t, "gateway", ["--endpoints", await listenUntilEnd(t, sink)]);
  const socket = dial(address);
  socket.end(Buffer.alloc(bytes));
  const [response] = (await once(socket, "data")) as [Buffer];
  assert.equal(response.toString(), String(bytes));
});

test("a failed endpoint is deactivated and retried", async (t) => {
  const working = await startEcho(t, "working");
  const failing = await freeAddress();
  const { address, process } = await startSubProgram(t, "gateway", [
    "--endpoints",
    `${failing},${working}`,
    "--retry-delay",
    "50ms",
  ]);
  for (const output of ["a", "b", "c"]) {
    assert.equal(await conversation(address, output), `working:${output}bye`);
  }
  const deactivated = /"msg":"deactivated endpoint","address":"[^"]+".*ECONNREFUSED/;
  assert.ok(await process.log.shows(deactivated, { from: 0 }));
  await startEcho(t, "back", failing);
  assert.ok(await process.log.shows(/"activated endpoint"/, { from: 0 }));
  const heard = [await conversation(address, ""), await conversation(address, "")];
  assert.deepEqual(heard.sort(), ["back:bye", "working:bye"]);
});

test("if all endpoints have failed, they are tried for every client", async (t) => {
  const only = await freeAddress();
  const { address, process } = await startSubProgram(t, "gateway", ["--endpoints", only]);
  assert.equal(await conversation(address, "a"), "");
  assert.ok(await process.log.shows(/"no endpoint accepts connections"/, { from: 0 }));
  await startEcho(t, "up", only);
  assert.equal(await conversation(address, "a"), "up:abye");
});

test("an invalid command line makes the gateway exit with an error that names the flag", async () => {
  const [program, ...args] = ownCommand("etcd");
  const own = await freeAddress();
  const cases: readonly (readonly [flags: readonly string[], output: RegExp])[] = [
    [["--endpoints", "host"], /error parsing endpoint "host" \(--endpoints\); expected host:port/],
    [["--endpoints", ""], /no endpoints found \(--endpoints\)/],
    [["--listen-addr", "x", "--endpoints", own], /Cannot listen on "x" \(--listen-addr\); expected host/],
    [["--listen-addr", own, "--endpoints", own], /is the address of this gateway \(--listen-addr\)/],
    [["--retry-delay", "5"], /invalid argument "5" for "--retry-delay" flag: time: missing unit/],
  ];
  for (const [flags, output] of cases) {
    const result = await runCommand(program, [...args, "gateway", "start", ...flags]);
    assert.match(result.stderr, output);
    assert.equal(result.exit, 1);
  }
});

test("endpoints come from the DNS; those without a trusted certificate are ignored", async (t) => {
  if (!requireNamespaces(t)) return;
  const directory = await temporaryDirectory(t);
  const trusted = new RsaCa(directory);
  const other = new RsaCa(directory, "other");
  await Promise.all([trusted.writeCa(), other.writeCa()]);
  const good = await startTlsEcho(t, await trusted.issue("good", { dns: ["cluster.test"] }));
  const foreign = await startTlsEcho(t, await other.issue("bad", { dns: ["cluster.test"] }));
  const plain = await startEcho(t, "plain");
  const at = (address: string, weight: number) => {
    return { priority: 0, weight, port: Number(address.split(":")[1]), target: "m.cluster.test" };
  };
  const launcher = await withDnsZone(t, {
    srv: {
      "_etcd-client-ssl._tcp.cluster.test": [at(good, 1), at(foreign, 1_000)],
      "_etcd-client._tcp.cluster.test": [at(plain, 1_000)],
    },
    a: { "m.cluster.test": loopbackHost },
  });
  const { process } = await startSubProgram(
    t,
    "gateway",
    ["--discovery-srv", "cluster.test", "--trusted-ca-file", trusted.caFile],
    { launcher },
  );
  const [, ignored = ""] = /"ignored discovered endpoints".*"errors":(\[.*?\])/.exec(process.log.text) ?? [];
  assert.match(ignored, /is insecure/);
  assert.match(ignored, /failed to dial/);
  const port = good.split(":")[1];
  assert.match(process.log.text, new RegExp(`"endpoints":\\["m\\.cluster\\.test\\.:${port}"\\]`));
});
