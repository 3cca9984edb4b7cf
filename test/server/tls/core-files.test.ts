// Goal: a crash leaves no password, token or private key on the disk. Method: a member that has all of them in its
// memory gets the signals of crashes; then the core file that the kernel wrote is searched. With the limit of the
// shipped unit there is none.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { ClusterMember, loopbackPlace } from "../../support/cluster/member.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { addUsers, logIn, UserClient } from "../auth/support/users.ts";

const { AuthEnableRequest } = etcdserverpb;
const Auth = services["etcdserverpb.Auth"];
/** Longer than the CPU registers, which are in every core file and hold parts of the data copied last. */
const user = "Sesame-and-so-on".repeat(5).slice(0, 70);

/** Core files go to the process's directory, unless this machine pipes them to a program or collects them elsewhere. */
const isWrittenInPlace = !/^\||\//.test(await readFile("/proc/sys/kernel/core_pattern", "latin1"));

test("a core file has no password, token or private key", async (t) => {
  const ca = await TestCa.create(t);
  const files = await ca.issue("m1", { hosts: [loopbackHost, "localhost"] });
  const directory = await temporaryDirectory(t);
  const member = await ClusterMember.create({
    kind: "appliance",
    name: "m1",
    place: { ...(await loopbackPlace()), launcher: ["env", `--chdir=${directory}`] },
    tls: { caFile: ca.caFile, ...files },
  });
  t.after(() => member.dispose());
  const privateKey = Buffer.from(files.privateKey.export({ format: "jwk" }).d!, "base64url");

  /** The secrets in the files that the crash leaves in the member's directory. */
  async function crash(signal: "SIGABRT" | "SIGSEGV", coreLimit: string) {
    const pid = `${member.pid}`;
    assert.equal(spawnSync("prlimit", ["--pid", pid, `--core=${coreLimit}`]).status, 0);
    const { token } = (await logIn(member.client, user)).options.metadata as { token: string };
    const filter = await readFile(`/proc/${pid}/coredump_filter`, "latin1");
    process.kill(member.pid!, signal);
    assert.equal((await member.exited).signal, signal);
    const names = await readdir(directory);
    const left = await Promise.all(names.map((name) => readFile(join(directory, name))));
    await Promise.all(names.map((name) => rm(join(directory, name))));
    const found = [user, token, privateKey].filter((secret) => left.some((bytes) => bytes.includes(secret)));
    return { filter: Number.parseInt(filter, 16), files: left.length, found };
  }

  member.start([`--initial-cluster=${member.initialEntry}`]);
  await member.ready();
  const admin = new UserClient(member.client);
  await addUsers(admin, { root: [], [user]: [] });
  await admin.request(Auth.AuthEnable, AuthEnableRequest.create());
  const written = isWrittenInPlace ? 1 : 0;
  const clean = { filter: 0, found: [] };
  assert.deepEqual(await crash("SIGABRT", "unlimited"), { ...clean, files: written });
  member.start();
  await member.ready();
  assert.deepEqual(await crash("SIGSEGV", "unlimited"), { ...clean, files: written });
  member.start();
  await member.ready();
  assert.deepEqual(await crash("SIGABRT", "0"), { ...clean, files: 0 });
});
