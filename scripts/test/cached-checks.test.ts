// Each test has a repository of its own, whose test files note every run in a file outside it.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { temporaryDirectory } from "../../test/support/temporary-directory.ts";
import { CachedChecks, type OtherSuite } from "./cached-checks.ts";
import { removeUnlistedVariables } from "./inputs.ts";
import type { FileResult } from "./run-file.ts";
import { createFindings } from "./step-records.ts";

async function setUp(t: TestContext, bodies: Record<string, string>) {
  const directory = await temporaryDirectory(t);
  const [root, runs] = [join(directory, "repository"), join(directory, "runs")];
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  const writeTest = (name: string, body: string): void =>
    write(
      `test/${name}.test.ts`,
      `import fs from "node:fs";
      import { test } from "node:test";
      import "./helper.ts";
      test("it", () => {
        fs.appendFileSync(${JSON.stringify(runs)}, "${name}");\n${body}
      });`,
    );
  const files = ["src/a.ts", "test/helper.ts", "docs/a.txt", "docs/b.txt", "README.md", "node_modules/a/a.node"];
  for (const path of [...files, "package-lock.json", "../upstream/etcd", "../upstream/etcdctl"]) write(path, "");
  write("package.json", '{"type":"module"}');
  write(".gitignore", "node_modules/\ndist/\n");
  for (const [name, body] of Object.entries(bodies)) writeTest(name, body);
  execFileSync("git", ["init", "--quiet"], { cwd: root });
  // With an empty PATH, this machine's tools are not hashed for every run.
  const env: NodeJS.ProcessEnv = { PATH: "", ETCD_UPSTREAM: join(directory, "upstream/etcd") };
  const commit = { label: "first", isKept: true, isUnchanged: () => true };
  const run = async ({ usesCache = true } = {}) => {
    writeFileSync(runs, "");
    using checks = new CachedChecks({ root, commit, usesCache, print: () => {} });
    const findings = createFindings();
    const paths = Object.keys(bodies).map((name) => `test/${name}.test.ts`);
    const isPassed = await checks.runFiles(paths, { name: "step", env, findings });
    return { isPassed, ran: [...readFileSync(runs, "utf8")].sort().join(""), ...findings };
  };
  return { root, write, writeTest, env, commit, run };
}

test("a pass is reused on later commits, with its tests, unless the cache is ignored", async (t) => {
  const { write, commit, run } = await setUp(t, { a: "" });
  assert.partialDeepStrictEqual(await run(), { isPassed: true, ran: "a" });
  commit.label = "second";
  for (const path of ["docs/a.txt", "README.md", "test/other.test.ts", "test/appliance/a"]) write(path, "changed");
  const tests = { ran: ["test/a.test.ts: it"], skipped: [], failed: [] };
  assert.deepEqual(await run(), { isPassed: true, ran: "", tests, cached: { first: ["test/a.test.ts"] }, flaky: [] });
  assert.equal((await run({ usesCache: false })).ran, "a");
});

test("a change to any input invalidates a pass", async (t) => {
  const { root, write, writeTest, env, run } = await setUp(t, { a: "" });
  const changes = {
    "a source file": () => write("src/a.ts", "// changed"),
    "a new source file": () => write("src/b.ts", ""),
    "a deleted source file": () => rmSync(join(root, "src/a.ts")),
    "the mode of a file": () => chmodSync(join(root, "src/b.ts"), 0o755),
    "the lock file": () => write("package-lock.json", "{}"),
    "a compiled module": () => write("node_modules/a/a.node", "changed"),
    "a helper": () => write("test/helper.ts", "// changed"),
    "the test": () => writeTest("a", "// changed"),
    "a variable": () => Object.assign(env, { TEST_SEED: "7" }),
    "upstream's etcd": () => write("../upstream/etcd", "changed"),
    "upstream's etcdctl": () => write("../upstream/etcdctl", "changed"),
  };
  await run();
  for (const [name, change] of Object.entries(changes)) {
    change();
    assert.equal((await run()).ran, "a", name);
  }
  assert.equal((await run()).ran, "");
});

test("a declared page, an imported test and the commit are inputs only of the files that read them", async (t) => {
  const { write, writeTest, commit, run } = await setUp(t, {
    a: '// @reads docs/a.txt\nfs.readFileSync("docs/a.txt");',
    b: "",
    c: 'if (false) import("./b.test.ts"); fs.readFileSync("test/b.test.ts");',
    d: '// @reads tree\nfs.readFileSync("docs/b.txt");',
  });
  assert.partialDeepStrictEqual(await run(), { isPassed: true, ran: "abcd" });
  write("docs/a.txt", "changed");
  assert.equal((await run()).ran, "a");
  writeTest("b", "// changed");
  assert.equal((await run()).ran, "bc");
  commit.label = "second";
  assert.equal((await run()).ran, "d");
  commit.isKept = false;
  assert.deepEqual([(await run()).ran, (await run()).ran], ["d", "d"]);
});

test("an input that is not declared cannot be read, even after another file has read it", async (t) => {
  const declared = '// @reads docs/a.txt\nfs.readFileSync("docs/a.txt");';
  const { run } = await setUp(t, {
    a: declared,
    b: declared,
    c: 'fs.readFileSync("README.md");',
    d: 'fs.readFileSync("test/a.test.ts");',
    e: 'process.getBuiltinModule("child_process").execFileSync("/usr/bin/git", ["status"]);',
    f: 'fs.readFileSync("docs/a.txt");',
    g: 'fs.readdirSync("docs");',
  });
  const { tests } = await run();
  assert.deepEqual(
    tests.failed.sort(),
    [..."cdefg"].map((name) => `test/${name}.test.ts: it`),
  );
});

test("only a failed file runs again, and it stays flaky as long as its inputs are the same", async (t) => {
  const flag = join(await temporaryDirectory(t), "flag");
  const { write, commit, run } = await setUp(t, { a: "", b: `fs.readFileSync(${JSON.stringify(flag)});` });
  assert.partialDeepStrictEqual(await run(), { isPassed: false, ran: "ab" });
  assert.partialDeepStrictEqual(await run(), { isPassed: false, ran: "b" });
  writeFileSync(flag, "");
  assert.partialDeepStrictEqual(await run(), { isPassed: true, ran: "b", flaky: ["test/b.test.ts"] });
  commit.label = "second";
  assert.partialDeepStrictEqual(await run(), { isPassed: true, ran: "", flaky: ["test/b.test.ts"] });
  write("src/a.ts", "// fixed");
  assert.deepEqual((await run()).flaky, []);
});

test("a script is repeated after a change to its own inputs, and sees no others", async (t) => {
  const { root, write, commit } = await setUp(t, {});
  const seen: boolean[][] = [];
  let debianRoot: string | undefined;
  const run = async (): Promise<number> => {
    using checks = new CachedChecks({ root, commit, usesCache: true });
    const script = async (path: string): Promise<boolean> => {
      debianRoot ??= "made";
      return seen.push(["docs/a.txt", "docs/b.txt"].map((page) => existsSync(join(path, page)))) > 0;
    };
    const check = { name: "script", inputs: /^docs\/a/, describeOthers: () => debianRoot, run: script };
    assert.ok(await checks.runScript(check, createFindings()));
    return seen.length;
  };
  await run();
  write("docs/b.txt", "changed");
  assert.equal(await run(), 1);
  write("docs/a.txt", "changed");
  assert.equal(await run(), 2);
  debianRoot = "made again";
  assert.equal(await run(), 3);
  assert.deepEqual(seen[0], [true, false]);
});

test("no variable that shortens a test or selects another program reaches a recorded check", () => {
  const kept = { PATH: "/bin", TEST_SEED: "7", https_proxy: "http://proxy" };
  const env = { ...kept, DURABILITY_ROUNDS: "1", RAFT_RUNS: "1", ETCD_UPSTREAM: "a", NODE_OPTIONS: "b", NEW: "c" };
  removeUnlistedVariables(env);
  assert.deepEqual(env, kept);
});

test("another suite gets the build of the base, and only its judged passes are reused", async (t) => {
  const { root, write, env, commit } = await setUp(t, {});
  write("scripts/build.ts", "");
  const [inputs, ran] = [{ a: 1, b: 1 } as Record<string, number>, [] as string[]];
  const prepare = (tree: string, base: string): OtherSuite => {
    mkdirSync(tree);
    for (const file of ["a", "b"]) writeFileSync(join(tree, file), "throw process.env.APPLIANCE_TEST_BUILD;");
    const judge = (result: FileResult): FileResult => {
      ran.push(result.file);
      assert.ok(result.output.includes(join(base, "dist/test")), result.output);
      return { ...result, isPassed: result.file === "a" };
    };
    return { files: ["a", "b"], describe: (file) => inputs[file], judge };
  };
  const run = async (): Promise<string> => {
    using checks = new CachedChecks({ root, commit, usesCache: true, print: () => {} });
    assert.equal(await checks.runOtherSuite({ name: "other", env, findings: createFindings(), prepare }), false);
    return ran.splice(0).sort().join("");
  };
  assert.equal(await run(), "ab");
  write("test/previous-release/differences.ts", "");
  assert.equal(await run(), "b");
  inputs.a = 2;
  assert.equal(await run(), "ab");
  write("src/a.ts", "// changed");
  assert.equal(await run(), "ab");
});
