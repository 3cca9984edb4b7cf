// Output and side effects of the checks, at a server that stores keys and does not report its memory.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { FakeServer, Rejection, unaryHandler } from "../../client/core/testing/fake-server.ts";
import { ClientError, type UnaryCaller } from "../../client/light/index.ts";
import { type CliInvocation, type Command, FlagValues, QuietExit, TextOutput } from "../../platform/cli/index.ts";
import { fakeIo } from "../../platform/cli/testing/fake-io.ts";
import { etcdserverpb, mvccpb, services } from "../../wire/protobuf/index.ts";
import { checkDatascale, checkPerf, checkPerformance, type WriteLoad, writeLoad } from "./check.ts";
import { check } from "./commands/cluster.ts";
import type { CommandConfig } from "./connection.ts";

const { Compact, DeleteRange, Put, Range } = services["etcdserverpb.KV"];
const { Defragment } = services["etcdserverpb.Maintenance"];
const { CompactionResponse, DefragmentResponse, DeleteRangeResponse, PutResponse, RangeResponse } = etcdserverpb;

const prefix = "/prüfung/";

async function serve(t: TestContext, { refuses = false } = {}) {
  /** As latin1, which sorts like the bytes. */
  const keys = new Set<string>();
  const done: string[] = [];
  /** Only writes advance the clock, so delays of the machine do not change the result. */
  let clockMs = 0;
  const within = (key: Buffer, end: Buffer): string[] =>
    [...keys].filter((text) => text >= key.toString("latin1") && text < end.toString("latin1"));
  const server = await FakeServer.start(t, [
    unaryHandler(Put, ({ key }) => {
      clockMs += 10;
      if (refuses) throw new Rejection(8, "etcdserver: too many requests");
      keys.add(key.toString("latin1"));
      return PutResponse.create();
    }),
    unaryHandler(Range, ({ key, rangeEnd }) =>
      RangeResponse.create({ kvs: within(key, rangeEnd).map(() => mvccpb.KeyValue.create()) }),
    ),
    unaryHandler(DeleteRange, ({ key, rangeEnd }) => {
      for (const text of within(key, rangeEnd)) keys.delete(text);
      const header = etcdserverpb.ResponseHeader.create({ revision: 77 });
      return DeleteRangeResponse.create({ header });
    }),
    unaryHandler(Compact, ({ revision }) => {
      done.push(`compact ${revision}`);
      return CompactionResponse.create();
    }),
    unaryHandler(Defragment, () => {
      done.push("defragment");
      return DefragmentResponse.create();
    }),
  ]);
  return { server: { endpoint: server.endpoint, nowMs: () => clockMs }, keys, done };
}

function invoke(
  name: string,
  { endpoint, nowMs }: { readonly endpoint: string; readonly nowMs: () => number },
  given: Readonly<Record<string, string>>,
) {
  const io = fakeIo();
  const command: Command = check.commands!.find((one) => one.name === name)!;
  const flags = new FlagValues(command.flags!);
  for (const [flag, text] of Object.entries({ prefix, ...given })) flags.set(flag, text);
  const program = { root: command, version: "", apiVersion: "" };
  const invocation: CliInvocation = {
    io: { ...io, nowMs },
    program,
    flags,
    path: [command],
    args: [],
    argsBeforeDash: undefined,
  };
  const text = new TextOutput(io.stdout);
  const setting: CommandConfig = {
    output: { format: "simple", isHex: false, text },
    clientOptions: { endpoints: [endpoint] },
    options: { timeoutMs: 5_000 },
  };
  return { io, invocation, setting };
}

const short = { load: { clients: 3, writesPerSecond: 100 }, seconds: 0.3 };

test("check perf passes with a fast server, and leaves nothing behind", async (t) => {
  const { server, keys, done } = await serve(t);
  keys.add("other");
  const given = { "auto-compact": "true", "auto-defrag": "true" };
  const { io, invocation, setting } = invoke("perf", server, given);
  await checkPerf(invocation, setting, short);
  const lines = io.stdoutText.split("\n").map((line) => line.replace(/\d[\d.]*s?/g, "<n>"));
  assert.deepEqual(lines.slice(0, 2), ["Compacting with revision <n>", "Compacted with revision <n>"]);
  assert.deepEqual(lines.slice(-5), [
    "PASS: Throughput is <n> writes/s",
    "PASS: Slowest request took <n>",
    "PASS: Stddev is <n>",
    "PASS",
    "",
  ]);
  assert.deepEqual([...keys], ["other"]);
  assert.deepEqual(done, ["compact 77", "defragment"]);
});

test("check perf fails if the server rejects requests", async (t) => {
  const { server } = await serve(t, { refuses: true });
  const { io, invocation, setting } = invoke("perf", server, {});
  await assert.rejects(checkPerf(invocation, setting, short), QuietExit);
  assert.match(io.stdoutText, /^FAIL: too many errors\nFAIL: ERROR\(etcdserver: too many requests\) -> \d+\n/);
  assert.match(io.stdoutText, /FAIL: Throughput too low: 1 writes\/s\n/);
  assert.match(io.stdoutText, /\nFAIL\n$/);
});

test("no check starts if its prefix has keys, as it would delete them", async (t) => {
  const { server, keys } = await serve(t);
  const own = Buffer.from(`${prefix}x`).toString("latin1");
  keys.add(own);
  const refused = { name: "CliError", exitCode: 3, message: /^prefix "\/prüfung\/" has keys/ };
  const perf = invoke("perf", server, {});
  await assert.rejects(checkPerf(perf.invocation, perf.setting, short), refused);
  const scale = invoke("datascale", server, {});
  const load = { clients: 2, keys: 10 };
  await assert.rejects(checkDatascale(scale.invocation, scale.setting, load), refused);
  assert.deepEqual([...keys], [own]);
});

test("check datascale writes nothing if the server does not report its memory", async (t) => {
  const { server, keys } = await serve(t);
  const { io, invocation, setting } = invoke("datascale", server, {});
  const load = { clients: 2, keys: 10 };
  await assert.rejects(checkDatascale(invocation, setting, load), QuietExit);
  const message = /FAIL: Could not read process_resident_memory_bytes before the put operations\.\n$/;
  assert.match(io.stdoutText, message);
  assert.equal(keys.size, 0);
});

/** Accepts all writes except those that `refuse` selects. */
function fakeCaller(seen: Buffer[], refuse: (index: number) => boolean = () => false): UnaryCaller {
  return {
    endpoints: ["fake:1"],
    async unary<Request, Response>(_method: unknown, request: Request): Promise<Response> {
      seen.push((request as etcdserverpb.PutRequest).key);
      if (refuse(seen.length)) throw new ClientError({ code: 8, message: "etcdserver: too many requests" });
      return {} as Response;
    },
    authenticate: async () => {},
    close: () => {},
  };
}

function load(callers: readonly UnaryCaller[], more: Partial<WriteLoad>): WriteLoad {
  return {
    callers,
    prefix: "p/",
    keyBytes: 16,
    valueBytes: 8,
    until: { writes: 100 },
    signal: new AbortController().signal,
    nowMs: () => 0,
    onWrite: () => {},
    ...more,
  };
}

test("the requested number of different keys is written", async () => {
  const seen: Buffer[] = [];
  const callers = [fakeCaller(seen), fakeCaller(seen), fakeCaller(seen)];
  const counts: number[] = [];
  const summary = await writeLoad(load(callers, { onWrite: (writes) => counts.push(writes) }));
  assert.equal(seen.length, 100);
  assert.equal(counts.at(-1), 100);
  assert.equal(new Set(seen.map((key) => key.toString("hex"))).size, 100);
  assert.ok(seen.every((key) => key.length === 18 && key.toString("latin1", 0, 2) === "p/"));
  assert.equal(summary.errors.size, 0);
});

test("keys begin with the same bytes as the prefix used for deletion", async () => {
  const seen: Buffer[] = [];
  await writeLoad(load([fakeCaller(seen)], { prefix: "/prüfung/", until: { writes: 1 } }));
  const prefix = Buffer.from("/prüfung/");
  assert.deepEqual(seen[0]!.subarray(0, prefix.length), prefix);
  assert.equal(seen[0]!.length, prefix.length + 16);
});

test("rejections are counted by message", async () => {
  const summary = await writeLoad(load([fakeCaller([], (index) => index % 10 === 0)], {}));
  assert.deepEqual([...summary.errors], [["etcdserver: too many requests", 10]]);
});

test("no more writes start per second than requested", async () => {
  const seen: Buffer[] = [];
  const callers = Array.from({ length: 20 }, () => fakeCaller(seen));
  await writeLoad(load(callers, { writesPerSecond: 100, until: { seconds: 0.2 } }));
  assert.equal(seen.length, 20);
});

test("an interruption ends the load", async () => {
  const interrupted = new AbortController();
  const seen: Buffer[] = [];
  const onWrite = (writes: number) => {
    if (writes === 5) interrupted.abort();
  };
  await writeLoad(load([fakeCaller(seen)], { signal: interrupted.signal, onWrite }));
  assert.equal(seen.length, 5);
});

test("the name of an inherited property is not a load", async (t) => {
  const { invocation } = invoke("perf", (await serve(t)).server, { load: "constructor" });
  await assert.rejects(checkPerformance(invocation), /unknown load option constructor/);
});
