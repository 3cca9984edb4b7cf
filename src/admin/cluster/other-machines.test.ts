import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { temporaryDirectory } from "../../../test/support/temporary-directory.ts";
import { OtherMachines } from "./other-machines.ts";

const m2 = { name: "m2", address: "10.0.0.2" };
const file = {
  format: 2,
  name: "m2",
  dataDir: "/d",
  port: 1,
  endpoints: ["a"],
  isReadonly: false,
  certificates: {},
} as const;

/** Its ssh joins the arguments for a shell, like the real one. */
async function setUp(t: TestContext, etcdctl = "") {
  const directory = await temporaryDirectory(t);
  writeFileSync(join(directory, "ssh"), `#!/bin/sh\nshift\ncd ${directory} && exec sh -c "$*"\n`, { mode: 0o755 });
  writeFileSync(join(directory, "etcdctl"), `#!/bin/sh\n${etcdctl}\n`, { mode: 0o755 });
  const env = { PATH: `${directory}:/usr/bin:/bin` };
  const lines: string[] = [];
  const reporter = { info: (line: string) => void lines.push(line), warn() {} };
  const open = (sshCommand: string) => new OtherMachines({ sshCommand, env, outDirectory: directory });
  return { directory, lines, reporter, open };
}

test("words reach the other machine as text", async (t) => {
  const { directory, reporter, open } = await setUp(t, `printf '%s\\n' "$@" >words`);
  const words = ["a b", "it's", "$(touch x)", "`touch x`;", '"', "*", ""];
  await open("ssh {host}").run(m2, ["etcdctl", ...words], reporter);
  assert.deepEqual(readFileSync(join(directory, "words"), "utf8").split("\n").slice(0, -1), words);
  for (const address of ["a;touch x", "-oProxyCommand=x", "$(touch x)"]) {
    await assert.rejects(open("ssh {host}").check({ ...m2, address }, ["true"]), /a shell would interpret/);
  }
  assert.ok(!readdirSync(directory).includes("x"));
});

test("with SSH a join file travels on standard input, and otherwise waits for the operator", async (t) => {
  const { directory, lines, reporter, open } = await setUp(t, `cat >received; echo "      wrote it" >&2`);
  for (const machines of [open("ssh {host}"), open("")]) {
    await machines.store(file);
    assert.equal(readdirSync(directory).includes("m2.join"), !machines.hasSsh);
    await machines.deliver(m2, reporter);
  }
  assert.deepEqual(JSON.parse(readFileSync(join(directory, "received"), "utf8")), file);
  assert.deepEqual(lines, [
    "m2: wrote it",
    `now run: scp ${directory}/m2.join root@10.0.0.2: && rm ${directory}/m2.join`,
    "and on m2: etcdctl init --from m2.join && rm m2.join",
  ]);
});

test("a failure names the machine and its cause", async (t) => {
  const { open } = await setUp(t, "echo plan >&2; echo 'Error: no space' >&2; exit 1");
  await assert.rejects(open("ssh {host}").checkFile(m2, file), { message: "on m2 (10.0.0.2): no space" });
  await assert.rejects(open("ssh {host}").check(m2, ["missing-program"]), /not found \(is the package installed/);
  await assert.rejects(open("exit 255;").check(m2, ["true"]), /the connection has failed/);
  await assert.rejects(open("true").checkFile(m2, file), /has printed no result/);
});
