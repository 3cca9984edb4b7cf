// What etcdctl 3.7 has added, and its columns of `endpoint status`.
import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { runEtcdctl } from "../../../src/bin/etcdctl/commands.ts";
import { globalFlags } from "../../../src/bin/etcdctl/global-flags.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";
import { TestServer } from "../../support/server.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

async function etcdctl(argv: readonly string[], env: Record<string, string> = {}) {
  const io = fakeIo();
  const exit = await runEtcdctl(argv, { ...io, env });
  return { exit, stdout: io.stdoutText, stderr: io.stderrText };
}

test("options lists the global flags", async () => {
  const { exit, stdout } = await etcdctl(["options"]);
  assert.equal(exit, 0);
  const names = [...stdout.matchAll(/^ +(?:-\w, )?--([\w-]+)/gm)].map(([, name]) => name);
  assert.deepEqual(names, globalFlags.map(({ name }) => name).sort());
});

test("completion --no-descriptions leaves out the descriptions of commands and flags", async () => {
  const descriptions = /Gets the key|gRPC endpoints/;
  assert.match((await etcdctl(["completion", "fish"])).stdout, descriptions);
  const { stdout } = await etcdctl(["completion", "fish", "--no-descriptions"]);
  assert.match(stdout, /-l endpoints/);
  assert.doesNotMatch(stdout, descriptions);
});

test("endpoint status --wide has the columns of 3.7", async (t) => {
  const server = await TestServer.start("appliance", ["--quota-backend-bytes=50000000"]);
  t.after(() => server.stop());
  const status = ["--endpoints", server.endpoint, "endpoint", "status", "--wide"];
  assert.match(
    (await etcdctl(status)).stdout,
    /^\S+, 8e9e05c52164694d, [\d.]+, 3\.7\.0, \d+ kB, \d+ kB, \d+%, 50 MB, true, false, \d+, \d+, \d+, , , false\n$/,
  );
  assert.match(
    (await etcdctl([...status, "-w", "table"])).stdout,
    /\| DB SIZE \| IN USE \| PERCENTAGE NOT IN USE \| QUOTA \|/,
  );
});

test("--auth-jwt-token authenticates unary calls and streams, and is never printed", async (t) => {
  const secret = join(await temporaryDirectory(t), "secret");
  await writeFile(secret, "0123456789abcdef0123456789abcdef", { mode: 0o600 });
  const server = await TestServer.start("appliance", ["--auth-token", `jwt,sign-method=HS256,priv-key=${secret}`]);
  t.after(() => server.stop());
  const run = (words: string, env?: Record<string, string>) =>
    etcdctl(["--endpoints", server.endpoint, ...words.split(" ")], env);
  for (const words of ["user add root:secret", "user grant-role root root", "auth enable"]) await run(words);
  const body = '{"name":"root","password":"secret"}';
  const login = await fetch(`http://${server.endpoint}/v3/auth/authenticate`, { method: "POST", body });
  const { token } = (await login.json()) as { token: string };

  assert.match((await run("put a b")).stderr, /user name is empty/);
  assert.equal((await run(`--auth-jwt-token ${token} --user root:wrong put a b`)).stdout, "OK\n");
  const streamed = await run("--debug get a --stream", { ETCDCTL_AUTH_JWT_TOKEN: token });
  assert.equal(streamed.stdout, "a\nb\n");
  assert.match(streamed.stderr, /^ETCDCTL_AUTH_JWT_TOKEN=\*\*\*$/m);
  assert.ok(!streamed.stderr.includes(token));
  const invalid = await run("--auth-jwt-token x put a b");
  assert.deepEqual([invalid.exit, invalid.stderr.split("\n").at(-2)], [1, "Error: etcdserver: invalid auth token"]);
});
