// Goal: when a member restarts, thousands of its clients come back at the same moment. All of them are served, and the
// member receives its leader's heartbeats meanwhile. Method: 5,000 connections with client certificates; the member
// must not start an election, and nothing may block its event loop.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { connect, createSecureContext, type TLSSocket } from "node:tls";
import { fileURLToPath } from "node:url";
import { TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import type { ClientTls } from "../../support/etcd-client.ts";

const clients = 5_000;
/** A rejected client retries. */
const retryMs = 200;
/** Nothing should take more than 10 ms; a busy machine inflates CPU time, too. */
const holdMsMax = 25;
const monitor = fileURLToPath(new URL("../hostile/hold-monitor.ts", import.meta.url));

/** Clients that keep one connection each, over which the member has responded. */
class Crowd {
  readonly #address: { readonly host: string; readonly port: number };
  readonly #secureContext: ReturnType<typeof createSecureContext>;
  readonly #served = new Set<TLSSocket>();
  #isOver = false;

  constructor(t: TestContext, endpoint: string, { caFile, cert, key }: ClientTls) {
    const [host, port] = endpoint.split(":");
    this.#address = { host: host!, port: Number(port) };
    const [ca, certificate, privateKey] = [caFile, cert, key].map((file) => readFileSync(file));
    this.#secureContext = createSecureContext({ ca, cert: certificate, key: privateKey });
    t.after(() => {
      this.#isOver = true;
      for (const socket of this.#served) socket.destroy();
    });
  }

  get size(): number {
    return this.#served.size;
  }

  /** All at once. */
  come(): void {
    for (let n = 0; n < clients; n++) this.#connect();
  }

  #connect(): void {
    const socket = connect({
      ...this.#address,
      secureContext: this.#secureContext,
      servername: "localhost",
      ALPNProtocols: ["http/1.1"],
    });
    socket.write("GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n");
    let isServed = false;
    socket.on("data", () => {
      isServed = true;
      this.#served.add(socket);
    });
    socket.on("error", () => undefined);
    socket.on("close", () => {
      this.#served.delete(socket);
      if (!isServed && !this.#isOver) setTimeout(() => this.#connect(), retryMs);
    });
  }
}

test("5,000 clients come back at once after a restart", async (t) => {
  const ca = await TestCa.create(t);
  const hosts = [loopbackHost, "localhost"];
  const tls = { caFile: ca.caFile, ...(await ca.issue("member", { hosts })) };
  const members = [1, 2, 3].map(() => ({ kind: "appliance", tls, nodeArgs: ["--import", monitor] }) as const);
  // etcd's default, as the test is about its heartbeats.
  await Cluster.with({ members, args: ["--election-timeout", "1000"] }, async (cluster) => {
    const [member, other] = cluster.members;
    await cluster.moveLeader(other!);
    await member!.kill();
    member!.start();
    await member!.ready();
    const from = member!.logEnd;
    await member!.request("worst hold of the start");
    const crowd = new Crowd(t, member!.endpoint, tls);
    crowd.come();
    const all = { withinMs: 180_000 };
    await eventually("all clients are served", async () => crowd.size === clients, all);
    const heldMs = (await member!.request("worst hold")) as number;
    t.diagnostic(`longest hold of the event loop: ${heldMs.toFixed(1)} ms`);
    assert.ok(heldMs < holdMsMax, `the event loop was held for ${heldMs} ms`);
    assert.doesNotMatch(member!.log.slice(from), /became pre-candidate/);
  });
});
