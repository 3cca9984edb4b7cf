import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { gunzipSync } from "node:zlib";
import { nextOutput } from "../../../test/support/child-process.ts";
import { parseLogRotation } from "../base/index.ts";
import { ManualClock } from "../base/testing/manual-clock.ts";
import { journalEntry } from "./journal-entry.ts";
import { Log } from "./log.ts";
import { encodeLogLine } from "./log-line.ts";
import { PowerCut } from "./testing/power-cut.ts";

function tempDirectory(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), "etcd-log-"));
  t.after(() => rmSync(directory, { recursive: true }));
  return directory;
}

function linesOf(path: string): Record<string, unknown>[] {
  const text = readFileSync(path, "utf8");
  return text
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => JSON.parse(line) as Record<string, unknown>);
}

test("lines below the log level are not written, and the level can be changed", async (t) => {
  const path = join(tempDirectory(t), "etcd.log");
  const log = new Log({ clock: new ManualClock(), outputs: [path], level: "warn" });
  const logger = log.logger("server/member.ts");
  logger.info("quiet");
  logger.warn("loud", { n: 1 });
  log.setLevel("debug");
  logger.debug("now heard");
  await log.close();
  assert.deepEqual(
    linesOf(path).map((line) => [line.level, line.caller, line.msg]),
    [
      ["warn", "server/member.ts", "loud"],
      ["debug", "server/member.ts", "now heard"],
    ],
  );
  assert.equal(statSync(path).mode & 0o007, 0, "others cannot read the log");
});

test("a burst of more lines than the buffer holds is counted, not kept", async (t) => {
  const path = join(tempDirectory(t), "etcd.log");
  const log = new Log({ clock: new ManualClock(), outputs: [path] });
  const logger = log.logger("a.ts");
  for (let i = 0; i < 500; i++) logger.info(`line ${i}`, { filler: "x".repeat(4_000) });
  await log.close();
  const lines = linesOf(path);
  const lastLine = lines.at(-1)!;
  assert.equal(lastLine.msg, "dropped log lines of a slow or failing output");
  assert.equal((lastLine.count as number) + lines.length - 1, 500);
});

test("an output for other lines writes all of them, and is shared if the log has the same", async (t) => {
  const directory = tempDirectory(t);
  const [path, other] = [join(directory, "etcd.log"), join(directory, "other.log")];
  const log = new Log({ clock: new ManualClock(), outputs: [path], level: "error" });
  assert.equal(log.openOutput(path, "--other"), log.openOutput(path, "--other"));
  const sink = log.openOutput(other, "--other");
  const entry = { level: "info", caller: "a.ts", msg: "same", fields: undefined } as const;
  for (let n = 0; n < 500; n++) sink.write(`{"n":${n}}`, entry);
  await log.flush();
  assert.equal(linesOf(other).length, 500);
  for (let n = 0; n < 300; n++) sink.write("x".repeat(4_000), entry);
  assert.equal(sink.lostLines, 300 - Math.floor(1_048_576 / 4_001));
  log.logger("a.ts").info("below the level");
  await log.close();
  assert.equal(readFileSync(path, "utf8"), "");
  const nowhere = join(directory, "missing", "file");
  assert.throws(() => log.openOutput(nowhere, "--other"), /Cannot open log file .*\(--other\)/);
});

test("flushNow writes what is pending before it returns", (t) => {
  const path = join(tempDirectory(t), "etcd.log");
  const log = new Log({ clock: new ManualClock(), outputs: [path] });
  log.logger("bin/etcd.ts").fatal("last words");
  log.flushNow();
  assert.equal(linesOf(path)[0]!.msg, "last words");
});

test("a full file is rotated, and old files beyond the limit are removed", async (t) => {
  const directory = tempDirectory(t);
  const path = join(directory, "etcd.log");
  const rotation = parseLogRotation('{"maxsize":1,"maxbackups":1,"compress":true}');
  const log = new Log({ clock: new ManualClock(), outputs: [path], rotation });
  const logger = log.logger("a.ts");
  for (let round = 0; round < 4; round++) {
    for (let i = 0; i < 200; i++) logger.info(`${round} ${i}`, { filler: "x".repeat(4_000) });
    await log.flush();
  }
  await log.close();
  const names = readdirSync(directory).sort();
  assert.equal(names.length, 2, names.join(" "));
  assert.match(names[0]!, /^etcd-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}\.log\.gz$/);
  assert.ok(statSync(path).size <= 1_048_576);
});

test("rotation replaces a file that is gone, and keeps the rotated files of a log with another extension", async (t) => {
  const directory = tempDirectory(t);
  const [path, other] = [join(directory, "etcd.log"), "etcd-2020-01-02T03-04-05.000.audit"];
  writeFileSync(join(directory, other), "");
  const rotation = parseLogRotation('{"maxsize":1,"maxage":1}');
  const log = new Log({ clock: new ManualClock(), outputs: [path], rotation });
  rmSync(path);
  for (const round of ["first", "second"]) {
    for (let i = 0; i < 200; i++) log.logger("a.ts").info(`${round} ${i}`, { filler: "x".repeat(4_000) });
    await log.flush();
  }
  await log.close();
  assert.deepEqual(readdirSync(directory).sort(), [other, "etcd.log"]);
});

test("a rotated log is removed only once its compressed copy is durable", async (t) => {
  const directory = tempDirectory(t);
  const power = await PowerCut.watch(t, directory);
  const rotation = parseLogRotation('{"maxsize":1,"compress":true}');
  const log = new Log({ clock: new ManualClock(), outputs: [join(directory, "etcd.log")], rotation });
  for (const round of ["first", "second"]) {
    for (let i = 0; i < 200; i++) log.logger("a.ts").info(`${round} ${i}`, { filler: "x".repeat(4_000) });
    await log.flush();
  }
  await log.close();
  const packed = Object.entries(power.left()).filter(([name]) => name.endsWith(".gz"));
  assert.equal(packed.length, 1);
  const text = gunzipSync(Buffer.from(packed[0]![1], "latin1")).toString();
  assert.match(text, /"msg":"first 0"/);
});

test("a rotation config is checked", () => {
  assert.deepEqual(parseLogRotation("{}"), {
    maxsize: 100,
    maxage: 0,
    maxbackups: 0,
    localtime: false,
    compress: false,
  });
  assert.deepEqual(parseLogRotation('{"MaxSize":7,"maxage":-1,"compress":null}'), {
    ...parseLogRotation("{}"),
    maxsize: 7,
  });
  assert.throws(() => parseLogRotation("{"), /improperly formatted log rotation config/);
  assert.throws(() => parseLogRotation('{"maxsize":"1"}'), /invalid log rotation config: maxsize/);
});

test("outputs that conflict or cannot be opened are rejected with the setting's name", (t) => {
  const clock = new ManualClock();
  assert.throws(() => new Log({ clock, outputs: ["default", "stdout"] }), /multi logoutput/);
  const path = join(tempDirectory(t), "missing", "etcd.log");
  assert.throws(() => new Log({ clock, outputs: [path] }), /Cannot open log file .*--log-outputs/);
  const nowhere = join(tmpdir(), "no-such-journal");
  const paths = { journalStreamPath: nowhere, journalDatagramPath: nowhere };
  assert.throws(
    () => new Log({ clock, outputs: ["systemd/journal"], ...paths }),
    /Cannot log to systemd\/journal .* does not exist/,
  );
});

test("a journal without datagrams gets a header, then entries with their priority", async (t) => {
  const journalStreamPath = join(tempDirectory(t), "journal.sock");
  const received = Promise.withResolvers<string>();
  const journal = createServer((socket) => {
    let text = "";
    socket.setEncoding("utf8");
    socket.on("data", (chunk: string) => {
      text += chunk;
      if (text.includes("broken")) received.resolve(text);
    });
  });
  await new Promise<void>((resolve) => journal.listen(journalStreamPath, resolve));
  const log = new Log({
    clock: new ManualClock(),
    outputs: ["systemd/journal"],
    journalStreamPath,
    journalDatagramPath: `${journalStreamPath}.none`,
  });
  log.logger("a.ts").info("fine");
  log.logger("a.ts").error("broken");
  const lines = (await received.promise).split("\n");
  assert.deepEqual(lines.slice(0, 7), ["etcd", "", "6", "1", "0", "0", "0"]);
  assert.match(lines[7]!, /^<6>\{"level":"info",.*"msg":"fine"\}$/);
  assert.match(lines[8]!, /^<3>\{"level":"error",.*"msg":"broken"\}$/);
  await log.close();
  await new Promise((resolve) => journal.close(resolve));
});

test("the default output is standard error, and a process that exits normally writes all its lines", () => {
  const script = `
    const { Log, RealClock } = await import(${JSON.stringify(new URL("index.ts", import.meta.url).href)});
    const logger = new Log({ clock: new RealClock() }).logger("bin/etcd.ts");
    for (let i = 0; i < 150; i++) logger.info("line " + i);
  `;
  const child = spawnSync(process.execPath, ["--input-type=module", "-e", script], {
    encoding: "utf8",
    timeout: 30_000,
  });
  assert.equal(child.stderr.trim().split("\n").length, 150);
  assert.equal(child.stdout, "");
});

test("an unread standard error neither blocks the process nor keeps a signal from killing it", async () => {
  const script = `
    const { Log, RealClock, exitWithSignal } = await import(${JSON.stringify(new URL("index.ts", import.meta.url).href)});
    const logger = new Log({ clock: new RealClock() }).logger("bin/etcd.ts");
    for (let i = 0; i < 400; i++) {
      logger.error("line " + i, { filler: "x".repeat(4000) });
      await new Promise((resolve) => setImmediate(resolve));
    }
    console.log("alive");
    process.once("SIGTERM", exitWithSignal);
    setInterval(() => {}, 1000);
  `;
  const child = spawn(process.execPath, ["--input-type=module", "-e", script], { stdio: ["ignore", "pipe", "pipe"] });
  const ended = new Promise((resolve) => child.once("exit", (_code, signal) => resolve(signal)));
  const word = await nextOutput(child.stdout);
  assert.equal(word, "alive\n");
  child.kill("SIGTERM");
  assert.equal(await ended, "SIGTERM");
  child.stderr.destroy();
});

test("control characters are escaped in both formats and in the journal", () => {
  const msg = "a\x1b\x7f\x9b\u202e\r";
  const entry = { level: "info", timestamp: "", caller: "a.ts", msg, fields: { remote: msg } } as const;
  assert.equal(JSON.parse(encodeLogLine(entry, "json")).remote, msg);
  for (const format of ["json", "console"] as const) {
    assert.match(journalEntry(encodeLogLine(entry, format), entry, undefined).toString(), /^[ -~\t\n]+$/);
  }
});

const rotatedName = (days: number) =>
  `etcd-${new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 10)}T00-00-00.000.log`;

test("a start removes every file that is older than maxage, and no other", async (t) => {
  // The days of each file's name and of its last write, and whether it stays.
  const cases: (readonly [number, number, boolean])[][] = [
    [[-2_000, 0, false]],
    [-412, -409, -405].map((days) => [days, days, false] as const),
    [-12, -9, -5, -2].map((days) => [days, days, days > -7] as const),
    [[-2, -30, true]],
    [-30, -2].map((days) => [400 + days, days, days > -7] as const),
  ];
  for (const files of cases) {
    const directory = tempDirectory(t);
    for (const [named, written] of files) {
      const time = new Date(Date.now() + written * 86_400_000);
      writeFileSync(join(directory, rotatedName(named)), "");
      utimesSync(join(directory, rotatedName(named)), time, time);
    }
    const rotation = parseLogRotation('{"MaxAge":7}');
    await new Log({ clock: new ManualClock(), outputs: [join(directory, "etcd.log")], rotation }).close();
    const kept = files.filter(([, , stays]) => stays).map(([named]) => rotatedName(named));
    assert.deepEqual(readdirSync(directory).sort(), [...kept, "etcd.log"]);
  }
});

test("a file that was rotated while the clock was ahead does not displace later ones", async (t) => {
  const directory = tempDirectory(t);
  const path = join(directory, "etcd.log");
  writeFileSync(join(directory, rotatedName(400)), "");
  writeFileSync(path, Buffer.alloc(1 << 20));
  const rotation = parseLogRotation('{"maxsize":1,"maxbackups":1}');
  const log = new Log({ clock: new ManualClock(), outputs: [path], rotation });
  log.logger("a.ts").info("rotates");
  await log.close();
  const [kept, ...others] = readdirSync(directory).sort();
  assert.deepEqual([readFileSync(join(directory, kept!)).length, others], [1 << 20, ["etcd.log"]]);
});
