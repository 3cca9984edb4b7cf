import assert from "node:assert/strict";
import { test } from "node:test";
import type { LogFields } from "../../platform/base/index.ts";
import { ManualClock } from "../../platform/base/testing/manual-clock.ts";
import { StageTimes } from "../../platform/host/index.ts";
import { type CallReport, StatusCode } from "../../wire/grpc/index.ts";
import { methods, services } from "../../wire/protobuf/index.ts";
import { slowCallLog } from "./slow-calls.ts";

const { Put, Range } = services["etcdserverpb.KV"];
const { Watch } = services["etcdserverpb.Watch"];

const peer = { remoteAddress: "10.0.0.7:4711", commonNames: [] };
const call = { path: Range.path, peer, metadata: { get() {}, getAll: () => [] } } as never;

function setUp(warnMs: number) {
  const clock = new ManualClock();
  const lines: [string, LogFields | undefined][] = [];
  const warn = (text: string, fields?: LogFields) => void lines.push([text, JSON.parse(JSON.stringify(fields))]);
  const logger = { debug() {}, info() {}, warn, error() {} };
  const stages = new StageTimes();
  const log = slowCallLog({ clock, logger, methods, stages, warnMs, findUser: () => undefined });
  const took = (path: string, durationMs: number): void => {
    const report: CallReport = {
      path,
      remoteAddress: "10.0.0.7:4711",
      code: StatusCode.ok,
      durationMs,
      receivedBytes: 21,
      sentBytes: 34,
      receivedMessages: 1,
      sentMessages: 1,
    };
    log.onCallEnd(report, call);
  };
  return { clock, lines, log, stages, took };
}

test("a unary call beyond the limit is logged with its client, method, duration and sizes", () => {
  const { clock, lines, took } = setUp(300);
  took(Put.path, 300);
  assert.deepEqual(lines, []);
  took(Put.path, 1234.5);
  const startMs = clock.wallMs() - 1234.5;
  assert.deepEqual(lines, [
    [
      "request stats",
      {
        "start time": new Date(startMs).toISOString(),
        "time spent": "1235ms",
        remote: "10.0.0.7:4711",
        "response type": "/etcdserverpb.KV/Put",
        "request count": 1,
        "request size": 21,
        "response count": 1,
        "response size": 34,
        stage: "raft",
        "stage time": "1235ms",
        "held-back": 0,
      },
    ],
  ]);
});

test("a burst of slow calls of a method is one line, and other methods have their own", () => {
  const { clock, lines, took } = setUp(300);
  for (let call = 0; call < 50; call++) took(Put.path, 301);
  took(Range.path, 301);
  assert.equal(lines.length, 2);
  clock.advance(10_000);
  took(Put.path, 301);
  assert.equal(lines[2]?.[1]?.["held-back"], 49);
});

test("the slowest stage is named", () => {
  const { clock, lines, stages, took } = setUp(300);
  clock.advance(5_000);
  stages.took("fsync", 400, clock.monotonicMs() - 50);
  took(Put.path, 500);
  assert.equal(lines[0]?.[1]?.stage, "fsync");
  assert.equal(lines[0]?.[1]?.["stage time"], "400ms");
});

test("a client that reads a large response slowly is logged, once in a burst", () => {
  const { clock, lines, log } = setUp(300);
  const response = { path: Range.path, remoteAddress: "10.0.0.7:4711", bytes: 9_000_000 };
  const [quick, slow, another] = [1, 2, 3].map(() => log.startResponse(call, response.bytes));
  clock.advance(300);
  quick!();
  assert.equal(lines.length, 0);
  clock.advance(200);
  slow!();
  another!();
  assert.equal(lines.length, 1);
  const [text, fields] = lines[0]!;
  assert.equal(text, "request stats");
  assert.deepEqual(
    [fields?.stage, fields?.["stage time"], fields?.["response size"], fields?.remote],
    ["send", "500ms", 9_000_000, "10.0.0.7:4711"],
  );
});

test("a stream may last as long as its client likes", () => {
  const { lines, took } = setUp(300);
  took(Watch.path, 3_600_000);
  assert.deepEqual(lines, []);
});
