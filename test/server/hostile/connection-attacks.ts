// Many hostile connections at once: each is closed with the right error code, other clients are served meanwhile, and
// afterwards the server has the same data and uses no more memory than before.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { type TestContext, test } from "node:test";
import { fileURLToPath } from "node:url";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { GrpcClient } from "../../support/grpc-client.ts";
import { TestServer } from "../../support/server.ts";
import { Attacker, Flag, FrameType, frame } from "./attacker.ts";
import { type Attack, brokenFrames, floods, largeHeaders, rangeRequest } from "./attacks.ts";
import { Canary } from "./canary.ts";

const { Range, Txn } = services["etcdserverpb.KV"];
const { PutRequest, RangeRequest, RequestOp } = etcdserverpb;

const attackersAtOnce = 8;
const mib = 1024 * 1024;
/** Allowed growth after garbage collection, over all attacks: caches fill up to their limits. */
const memoryGrowthBytesMax = 24 * mib;

interface AttackOptions {
  /** How long each kind of attack is repeated. With 0, every attacker makes it once. */
  readonly attackMs: number;
  /** Allowed growth of resident memory during an attack; unchecked if absent. */
  readonly residentGrowthBytesMax?: number;
}

class Target {
  readonly server: TestServer;
  readonly client: GrpcClient;
  readonly canary: Canary;
  readonly #attackMs: number;

  private constructor(server: TestServer, attackMs: number) {
    this.#attackMs = attackMs;
    this.server = server;
    this.client = new GrpcClient(server.endpoint);
    this.canary = new Canary(server.endpoint);
  }

  static async start(t: TestContext, attackMs: number): Promise<Target> {
    const probe = fileURLToPath(new URL("memory-probe.ts", import.meta.url));
    const nodeArgs = ["--import", probe];
    const target = new Target(await TestServer.start("appliance", [], { nodeArgs }), attackMs);
    t.after(() => target.#stop());
    await target.#fill();
    return target;
  }

  async #stop(): Promise<void> {
    await this.canary.stop();
    this.client.close();
    await this.server.stop();
  }

  /** 10,000 keys of 256 bytes. */
  async #fill(): Promise<void> {
    for (let batch = 0; batch < 100; batch++) {
      const success = Array.from({ length: 100 }, (_, n) => {
        const key = Buffer.from(`key/${batch}/${n}`);
        return RequestOp.create({ requestPut: PutRequest.create({ key, value: Buffer.alloc(256, n) }) });
      });
      const response = await this.client.call(Txn, Txn.request.create({ success }));
      assert.ok("message" in response);
    }
  }

  attacker(): Promise<Attacker> {
    return Attacker.connect(this.server.endpoint);
  }

  /** Waits for the server to notice that its attackers are gone. */
  async freesMemory(beforeBytes: number): Promise<void> {
    const isFreed = async (): Promise<boolean> => {
      const growth = (await this.memoryBytes()) - beforeBytes;
      assert.ok(growth < memoryGrowthBytesMax, `${growth} bytes more are in use`);
      return true;
    };
    await eventually("the memory is freed", isFreed, { everyMs: 100 });
  }

  async memoryBytes(): Promise<number> {
    return (await this.server.request("memory")) as number;
  }

  async residentBytes(): Promise<number> {
    const status = await readFile(`/proc/${this.server.pid}/status`, "latin1");
    return Number(/VmRSS:\s+(\d+) kB/.exec(status)?.[1]) * 1024;
  }

  async data(): Promise<unknown> {
    const response = await this.client.call(Range, RangeRequest.create(allKeys));
    assert.ok("message" in response);
    return response.message.kvs;
  }

  /** Resolves when a large response is served again, which shows that those pending for other clients were dropped. */
  async isFree(): Promise<void> {
    const response = await eventually("responses to disconnected clients are released", async () => {
      const got = await this.client.call(Range, RangeRequest.create(allKeys));
      return ("message" in got || got.details !== "etcdserver: too many requests") && got;
    });
    if (!("message" in response)) assert.fail(response.details);
  }

  /** Runs the attack from many connections, repeatedly for a while. */
  async repeat(attack: (attacker: Attacker) => Promise<void>): Promise<void> {
    const untilMs = performance.now() + this.#attackMs;
    const attackAgain = async (): Promise<void> => {
      do {
        const attacker = await this.attacker();
        try {
          await attack(attacker);
        } finally {
          attacker.hangUp();
        }
      } while (performance.now() < untilMs);
    };
    await Promise.all(Array.from({ length: attackersAtOnce }, attackAgain));
  }
}

const allKeys = { key: Buffer.from("key/"), rangeEnd: Buffer.from("key0") };
const allKeysRequest = RangeRequest.encode(RangeRequest.create(allKeys));

/** Runs the attacks of one test and checks what must hold after any. */
async function underAttack(
  t: TestContext,
  attack: (target: Target) => Promise<void>,
  { attackMs, residentGrowthBytesMax = Number.POSITIVE_INFINITY }: AttackOptions,
): Promise<void> {
  const target = await Target.start(t, attackMs);
  const dataBefore = await target.data();
  const memoryBefore = await target.memoryBytes();
  const residentBefore = await target.residentBytes();
  target.canary.takeReport();
  await attack(target);
  t.diagnostic(`canary: ${target.canary.takeReport()}`);
  const residentGrowth = (await target.residentBytes()) - residentBefore;
  t.diagnostic(`${residentGrowth / mib} MiB more are resident`);
  assert.ok(!target.server.hasExited, target.server.logTail);
  await target.freesMemory(memoryBefore);
  await target.isFree();
  assert.deepEqual(await target.data(), dataBefore);
  assert.ok(residentGrowth < residentGrowthBytesMax, `${residentGrowth} bytes more are resident`);
}

async function expectGoAway(target: Target, attacks: readonly Attack[]): Promise<void> {
  for (const { what, code, run } of attacks) {
    await target.repeat(async (attacker) => {
      run(attacker);
      assert.equal(await attacker.goAwayCode(), code, what);
      await attacker.gone();
    });
  }
}

const scenarios: Record<string, (target: Target, t: TestContext) => Promise<void>> = {
  "connections that break the rules are closed with the right error code": (target) =>
    expectGoAway(target, brokenFrames),

  "header lists that are too large are rejected, compressed or not, and the connection stays open": async (target) => {
    for (const [what, run] of Object.entries(largeHeaders)) {
      await target.repeat(async (attacker) => {
        run(attacker);
        const response = await attacker.http2.frameOf(FrameType.headers, 1);
        assert.deepEqual(attacker.http2.fieldsOf(response), [":status: 431"], what);
        await attacker.http2.settled();
      });
    }
  },

  "large responses that nobody reads use no memory, with closed windows or unread sockets": async (target) => {
    const streams = 20;
    const openStalled = async (isShut: boolean): Promise<Attacker> => {
      const attacker = await target.attacker();
      if (isShut) attacker.http2.beginShut();
      else attacker.http2.begin([[4, 0x7fff_ffff]]);
      if (!isShut) attacker.stopReading();
      for (let n = 0; n < streams; n++) {
        attacker.http2.write(rangeRequest(attacker, 2 * n + 1, allKeysRequest));
      }
      if (isShut) await attacker.http2.settled();
      return attacker;
    };
    const stalled = await Promise.all(Array.from({ length: 100 }, (_, n) => openStalled(n % 2 === 0)));
    await target.canary.nextRound();
    for (const attacker of stalled) attacker.hangUp();
  },

  "incomplete prefaces, frames and header blocks, and idle connections, delay nobody": async (target, t) => {
    const connections = 1_000;
    const half: readonly ((attacker: Attacker) => void)[] = [
      () => undefined,
      (attacker) => attacker.writeRaw(Buffer.from("PRI * HTTP/2.0\r\n")),
      (attacker) => attacker.writeRaw(Buffer.from("GET /health HTTP/1.1\r\nHost:")),
      ({ http2 }) => http2.begin(),
      ({ http2 }) => {
        http2.begin();
        http2.write(frame(FrameType.headers, 0, 1, Buffer.alloc(0)));
      },
      ({ http2 }) => {
        http2.begin();
        http2.write(http2.headersFrame(1, Flag.endHeaders).subarray(0, 12));
      },
    ];
    const open: Attacker[] = [];
    for (let n = 0; n < connections; n++) {
      const attacker = await target.attacker();
      half[n % half.length]!(attacker);
      open.push(attacker);
    }
    await target.data();
    t.diagnostic(`${connections} connections: ${(await target.residentBytes()) / mib} MiB resident`);
    for (const attacker of open) attacker.hangUp();
  },

  "a connection that leaves ten thousand streams open is accepted, and its memory is freed": async (target) => {
    await target.repeat(async (attacker) => {
      attacker.http2.begin();
      const heads: Buffer[] = [];
      for (let n = 0; n < 10_000; n++) {
        heads.push(attacker.http2.headersFrame(2 * n + 1, Flag.endHeaders));
      }
      attacker.http2.write(...heads);
      await attacker.http2.settled();
    });
  },
};

export function testConnectionAttacks(options: AttackOptions): void {
  for (const [name, attack] of Object.entries(scenarios)) {
    test(name, (t) => underAttack(t, (target) => attack(target, t), options));
  }
}

/**
 * Floods are limited by rate, so they are only detected if the machine is fast enough. src/wire/http2 tests them with a
 * manual clock.
 */
export function testFloods(options: AttackOptions): void {
  test("connections that flood are closed with the right error code", (t) =>
    underAttack(t, (target) => expectGoAway(target, floods), options));
}
