// The programs in `examples/`, in each language: they do what their pages show, while connections are cut and etcd
// restarts.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { runCommand } from "../support/command.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import { languages, prepare } from "./languages.ts";
import { type Launcher, Session } from "./session.ts";
import { readTranscript } from "./transcript.ts";

const programs = ["configuration", "registry", "lock", "election", "agent"];

/** A session waits most of its time, for leases that expire. */
const sessionsAtOnce = 5;

/** How often a key was written since it was created, and its value. */
async function writesOf(session: Session, key: string): Promise<readonly [number, string]> {
  const { Range } = services["etcdserverpb.KV"];
  const request = etcdserverpb.RangeRequest.create({ key: Buffer.from(key) });
  const outcome = await session.member.client.call(Range, request);
  assert.equal(outcome.kind, "answered");
  const [kv] = outcome.kind === "answered" ? outcome.response.kvs : [];
  return [Number(kv!.version), String(kv!.value)];
}

test("examples", { concurrency: sessionsAtOnce }, async (t) => {
  const scratch = await temporaryDirectory(t);
  const launchers = new Map<string, Launcher>();
  const builds = languages.map((language) => {
    const { name } = language;
    return t.test(`${name}: programs report missing configuration`, async (t) => {
      const launcher = await prepare(t, language, join(scratch, name));
      if (launcher === undefined) return;
      launchers.set(name, launcher);
      const [command, ...args] = launcher("lock", ["report", "worker-1"]);
      const { stderr, exit } = await runCommand(command!, args, { env: { ETCD_ENDPOINTS: "" } });
      assert.match(stderr, /ETCD_ENDPOINTS is not set; expected host:port of each member/);
      assert.equal(exit, 1);
    });
  });
  await Promise.all(builds);
  const names = languages.map(({ name }) => name).filter((name) => launchers.has(name));
  const sessions = programs.flatMap((program) => {
    const steps = readTranscript(program);
    const hasSeveral = steps.filter(({ action }) => action.endsWith("&")).length > 1;
    return names.map((name, position) => {
      const partner = hasSeveral ? names[(position + 1) % names.length]! : name;
      return t.test(`${program} in ${[...new Set([name, partner])].join(" and ")}`, async (t) => {
        const session = await Session.start(t, [launchers.get(name)!, launchers.get(partner)!]);
        await session.run(steps);
        if (program !== "lock") return;
        const [writes, done] = await writesOf(session, "/jobs/report");
        assert.equal(String(writes), done, "every step was done once");
      });
    });
  });
  await Promise.all(sessions);
});
