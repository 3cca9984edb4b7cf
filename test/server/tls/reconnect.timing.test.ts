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
/** A client connects again if it was rejected, or if the member has closed its idle connection after a minute. */
const retryMs = 200;
/**
 * All clients share one thread, which needs about 10 s for one step of 5,000 handshakes. That is the member's timeout,
 * so clients that all retried at once could miss it every time. A retry waits until fewer attempts are unfinished.
 */
const retriesAtOnce = 200;
/** A served connection that ends sooner was dropped. This is half the idle timeout, as clients read responses late. */
const keptMsMin = 30_000;
/** Nothing should take more than 10 ms; a busy machine inflates CPU time, too. */
const holdMsMax = 25;
const monitor = fileURLToPath(new URL("../hostile/hold-monitor.ts", import.meta.url));

/** Clients that keep one connection each, over which the member has responded. */
class Crowd {
  droppedCount = 0;
  readonly #address: { readonly host: string; readonly port: number };
  readonly #secureContext: ReturnType<typeof createSecureContext>;
  readonly #served = new Set<TLSSocket>();
  readonly #unfinished = new Set<TLSSocket>();
  #retriesDue = 0;
  #isOver = false;

  constructor(t: TestContext, endpoint: string, { caFile, cert, key }: ClientTls) {
    const [host, port] = endpoint.split(":");
    this.#address = { host: host!, port: Number(port) };
    const [ca, certificate, privateKey] = [caFile, cert, key].map((file) => readFileSync(file));
    this.#secureContext = createSecureContext({ ca, cert: certificate, key: privateKey });
    t.after(() => {
      this.#isOver = true;
      for (const socket of [...this.#served, ...this.#unfinished]) socket.destroy();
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
    this.#unfinished.add(socket);
    let respondedAtMs = 0;
    socket.once("data", (response: Buffer) => {
      respondedAtMs = performance.now();
      if (response.toString().startsWith("HTTP/1.1 200 ")) this.#served.add(socket);
      this.#unfinished.delete(socket);
      this.#retry();
    });
    socket.on("error", () => undefined);
    socket.on("close", () => {
      if (this.#served.delete(socket) && performance.now() - respondedAtMs < keptMsMin) this.droppedCount++;
      this.#unfinished.delete(socket);
      setTimeout(() => {
        this.#retriesDue++;
        this.#retry();
      }, retryMs);
    });
  }

  #retry(): void {
    if (this.#isOver) return;
    for (; this.#retriesDue > 0 && this.#unfinished.size < retriesAtOnce; this.#retriesDue--) this.#connect();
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
    assert.equal(crowd.droppedCount, 0, "the member keeps the connections of served clients");
    const heldMs = (await member!.request("worst hold")) as number;
    t.diagnostic(`longest hold of the event loop: ${heldMs.toFixed(1)} ms`);
    assert.ok(heldMs < holdMsMax, `the event loop was held for ${heldMs} ms`);
    assert.doesNotMatch(member!.log.slice(from), /became pre-candidate/);
  });
});
