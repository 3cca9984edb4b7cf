// `etcdctl console` at the appliance, and at upstream etcd without a gateway of its own.
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { createInterface } from "node:readline";
import { after, before, describe, type TestContext, test } from "node:test";
import { WebSocket } from "ws";
import type { ConsoleHost, ConsoleMembers } from "../../../src/console/index.ts";
import { freeAddress } from "../../support/addresses.ts";
import { runCommand } from "../../support/command.ts";
import { ownCommand } from "../../support/own-command.ts";
import { type ServerKind, TestServer } from "../../support/server.ts";
import { requireUpstream, upstreamEtcd, upstreamVersion } from "../../support/upstream.ts";
import { base64, type ConsoleAddress, type ConsoleProgram, startConsole } from "./console-program.ts";

const key = base64("/a\r\nSet-Cookie: b=<script>alert(1)</script>");

interface Event {
  readonly result: { readonly events?: readonly { readonly kv: { readonly value: string } }[] };
}

for (const kind of ["appliance", "upstream"] as const) {
  describe(kind === "appliance" ? "the appliance" : "upstream etcd", () => {
    let server: TestServer;
    let program: ConsoleProgram | undefined;
    let page: ConsoleAddress;

    before(async () => {
      if (kind === "upstream" && !existsSync(upstreamEtcd)) return;
      [server, program] = await start(kind);
      page = program.page;
    });
    after(async () => {
      await program?.interrupt();
      await server?.stop();
    });
    const isMissing = (t: TestContext) => kind === "upstream" && requireUpstream(t, "etcd") === undefined;

    test("the page learns who serves it and which members there are", async (t) => {
      if (isMissing(t)) return;
      const host = await page.json<ConsoleHost>("api/host");
      assert.equal(host.servedBy, "etcdctl");
      assert.equal(host.needsLogin, false);
      assert.equal(host.command, `etcdctl --endpoints=${server.endpoint}`);
      const { members, leaderId } = await page.json<ConsoleMembers>("api/members");
      assert.deepEqual(
        members.map(({ id }) => id),
        [leaderId],
      );
      const [{ status }] = members as [ConsoleMembers["members"][number]];
      assert.equal(status?.isLeader, true);
      assert.equal(status?.lagEntries, 0);
      if (kind === "upstream") assert.equal(status?.version, upstreamVersion());
      const own = `api/member/${leaderId}/maintenance/status`;
      assert.equal((await page.json(own, { body: {} })).leader, leaderId);
      const other = await page.request("api/member/1/maintenance/status", { body: {} });
      assert.equal(other.status, 404);
    });

    test("it writes and reads, and nothing stored becomes a header or markup", async (t) => {
      if (isMissing(t)) return;
      await page.json("../v3/kv/put", { body: { key, value: key } });
      const { headers, body } = await page.request("../v3/kv/range", { body: { key } });
      assert.equal(JSON.parse(body).kvs[0].value, key);
      assert.equal(headers["set-cookie"], undefined);
      assert.equal(headers["content-type"], "application/json");
      assert.equal(headers["x-content-type-options"], "nosniff");
      const refused = await page.request("../v3/kv/range", { body: '{"key": "<script>\\r\\n"}' });
      assert.equal(refused.status, 400);
      assert.equal(refused.headers["content-type"], "application/json");
    });

    test("large values arrive complete", async (t) => {
      if (isMissing(t)) return;
      const value = Buffer.alloc(1_000_000, "x").toString("base64");
      const keys = ["l1", "l2", "l3"].map(base64);
      for (const key of keys) await page.json("../v3/kv/put", { body: { key, value } });
      const range = { key: base64("l"), range_end: base64("m") };
      const { kvs } = await page.json<{ kvs: { value: string }[] }>("../v3/kv/range", { body: range });
      assert.deepEqual(
        kvs.map((kv) => kv.value === value),
        [true, true, true],
      );
    });

    test("events are streamed as JSON lines and over a websocket", async (t) => {
      if (isMissing(t)) return;
      const watched = base64("watched");
      const create = { create_request: { key: watched } };
      const stream = await page.open("../v3/watch", { body: create });
      t.after(() => stream.destroy());
      const lines = createInterface(stream)[Symbol.asyncIterator]();
      await lines.next();
      const url = new URL("../v3/watch", page.url.replace("http", "ws"));
      const socket = new WebSocket(url, { origin: new URL(page.url).origin });
      t.after(() => socket.terminate());
      const messages = messagesOf(socket);
      await new Promise((resolve) => socket.once("open", resolve));
      socket.send(JSON.stringify(create));
      await messages.next();
      for (const value of ["one", "two"].map(base64)) {
        await page.json("../v3/kv/put", { body: { key: watched, value } });
        for (const line of [(await lines.next()).value, (await messages.next()).value]) {
          const { result } = JSON.parse(line!) as Event;
          assert.deepEqual(
            result.events?.map(({ kv }) => kv.value),
            [value],
          );
        }
      }
    });

    test("doctor reports its findings", async (t) => {
      if (isMissing(t)) return;
      const { findings } = await page.json<{ findings: { text: string }[] }>("api/doctor", { body: {} });
      assert.ok(findings.some(({ text }) => text.startsWith("the cluster has a quorum")));
    });
  });
}

async function start(kind: ServerKind): Promise<[TestServer, ConsoleProgram]> {
  const listen = { client: await freeAddress(), peer: await freeAddress() };
  const flags = ["--enable-grpc-gateway=false"];
  const server = await TestServer.start(kind, flags, { listen, advertised: listen });
  return [server, await startConsole(["--endpoints", server.endpoint])];
}

async function* messagesOf(socket: WebSocket): AsyncGenerator<string, void> {
  const waiting: string[] = [];
  let wake = () => {};
  socket.on("message", (data) => {
    waiting.push(String(data));
    wake();
  });
  for (;;) {
    const next = waiting.shift();
    if (next !== undefined) yield next;
    else await new Promise<void>((resolve) => (wake = resolve));
  }
}

test("Ctrl-C stops it during a watch, and a port in use is reported", async () => {
  const [server, program] = await start("appliance");
  try {
    const { page } = program;
    const stream = await page.open("../v3/watch", { body: { create_request: { key } } });
    const cut = new Promise((resolve) => stream.once("close", resolve).on("error", () => {}));
    const { port } = new URL(page.url);
    const [etcdctl, ...first] = ownCommand("etcdctl");
    const args = [...first, "--endpoints", server.endpoint, "console", "--port", port];
    const second = await runCommand(etcdctl, args);
    assert.equal(second.exit, 1);
    assert.match(second.stderr, /Cannot listen on http:\/\/127\.0\.0\.1:\d+ .*already in use/);
    const { exit, stderr } = await program.interrupt();
    assert.deepEqual({ exit, stderr }, { exit: 0, stderr: "" });
    await cut;
  } finally {
    await server.stop();
  }
});
