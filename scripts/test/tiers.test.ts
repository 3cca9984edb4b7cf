// @reads tree
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { temporaryDirectory } from "../../test/support/temporary-directory.ts";
import { baseCommit, readPathspecs, suitesWithChangedInputs } from "./changed-inputs.ts";
import { findTestFiles, tierOf } from "./tiers.ts";
import { findUpstreamFiles } from "./upstream-files.ts";
import { isExplored, needsBuild, schedule } from "./weight.ts";

const repository = join(import.meta.dirname, "../..");

function writeFiles(root: string, files: Record<string, string>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
}

function git(root: string, ...args: string[]): string {
  const settings = ["user.name=test", "user.email=test@example.com", "commit.gpgSign=false"];
  const flags = settings.flatMap((setting) => ["-c", setting]);
  return execFileSync("git", [...flags, ...args], { cwd: root, encoding: "utf8" }).trim();
}

function commit(root: string, files: Record<string, string>): string {
  writeFiles(root, files);
  git(root, "add", "--all");
  git(root, "commit", "--quiet", "--message", "change");
  return git(root, "rev-parse", "HEAD");
}

async function repositoryWithSuites(t: TestContext): Promise<[root: string, first: string]> {
  const root = await temporaryDirectory(t);
  git(root, "init", "--quiet");
  const first = commit(root, {
    "test/console/gate-inputs": "# comment\nsrc/console\n",
    "test/image/gate-inputs": "scripts/image.ts # comment\n\n",
    "src/console/page.ts": "",
  });
  return [root, first];
}

test("the tier follows from the suffix, or else from the directory", () => {
  assert.equal(tierOf("src/raft/step.test.ts"), "quick");
  assert.equal(tierOf("src/client/resume.gate.test.ts"), "gate");
  assert.equal(tierOf("test/server/tls/start.test.ts"), "gate");
  assert.equal(tierOf("test/sim/cluster.quick.test.ts"), "quick");
  assert.equal(tierOf("scripts/npm-install.full.test.ts"), "full");
  assert.equal(tierOf("src/base/hash.timing.test.ts"), "timing");
});

test("every test file of the repository is found", () => {
  const tracked = git(repository, "ls-files", "*.test.ts").split("\n");
  const found = new Set(findTestFiles(repository));
  assert.deepEqual(
    tracked.filter((path) => !found.has(path)),
    [],
  );
});

test("a file that reaches a launcher of clusters gets a core, and a timing test the machine", async (t) => {
  const root = await temporaryDirectory(t);
  const tests = {
    "src/unit.test.ts": "",
    "test/a.test.ts": 'import "./support/scenario.ts";',
    "test/b.test.ts": "",
    "test/c.full.test.ts": 'import {\n  start,\n} from "./support/cluster.ts";',
    "test/d.timing.test.ts": 'import "./support/cluster.ts";',
    "test/e.test.ts": '// @weight machine\nimport "./support/cluster.ts";',
    "test/f.test.ts": 'import "./support/site.ts";',
  };
  writeFiles(root, {
    ...tests,
    "test/support/scenario.ts": 'import "./cluster.ts";',
    "test/support/site.ts": '// @weight machine\nimport "./cluster.ts";',
    "test/support/cluster.ts": '// @weight core\nimport "./scenario.ts";',
  });
  assert.deepEqual(
    schedule(root, Object.keys(tests)).map(({ file, cores }) => [cores, file]),
    [
      [1, "test/c.full.test.ts"],
      [1, "test/a.test.ts"],
      [0.5, "test/b.test.ts"],
      [0.5, "src/unit.test.ts"],
      [Infinity, "test/d.timing.test.ts"],
      [Infinity, "test/e.test.ts"],
      [Infinity, "test/f.test.ts"],
    ],
  );
});

test("only tests that may start a program need a build", () => {
  assert.ok(!needsBuild(repository, ["src/raft/simulation.test.ts", "test/sim/few-seeds.quick.test.ts"]));
  for (const file of ["src/client/test-member/start-etcd.test.ts", "test/lifecycle/renewal.test.ts"]) {
    assert.ok(needsBuild(repository, ["src/raft/simulation.test.ts", file]), file);
  }
});

test("new seeds go to the files that draw from the seed, also through a helper", () => {
  assert.ok(isExplored(repository, "test/conformance/differential.test.ts"));
  assert.ok(isExplored(repository, "src/store/mvcc/store.model.gate.test.ts"));
  assert.ok(!isExplored(repository, "test/server/auth/peer-port.test.ts"));
});

test("a tagged file runs with every upstream, and one that depends on the version with the newest", () => {
  const [older, newest] = ["3.5.37", "3.7.5"].map((version) => findUpstreamFiles(repository, version));
  const runsWith = (path: string) => [older!.includes(path), newest!.includes(path)];
  assert.deepEqual(runsWith("test/server/cluster/mixed.full.test.ts"), [true, true]);
  assert.deepEqual(runsWith("test/server/auth/callers.test.ts"), [false, true]);
  assert.deepEqual(runsWith("test/conformance/range-stream.test.ts"), [false, true]);
  assert.deepEqual(runsWith("test/server/v2/waits.test.ts"), [false, false]);
});

test("a suite joins the gate for committed, uncommitted and new inputs, and for its own files", async (t) => {
  const [root, first] = await repositoryWithSuites(t);
  commit(root, { "src/raft/step.ts": "" });
  assert.deepEqual(suitesWithChangedInputs(root, first), []);
  writeFiles(root, { "src/console/page.ts": "changed" });
  assert.deepEqual(suitesWithChangedInputs(root, first), ["test/console"]);
  const third = commit(root, {});
  assert.deepEqual(suitesWithChangedInputs(root, first), ["test/console"]);
  writeFiles(root, { "test/image/new.full.test.ts": "" });
  assert.deepEqual(suitesWithChangedInputs(root, third), ["test/image"]);
});

test("the base is the requested commit, the fork from origin/main or the parent; without one all suites run", async (t) => {
  const [root, first] = await repositoryWithSuites(t);
  assert.equal(baseCommit(root), undefined);
  assert.deepEqual(suitesWithChangedInputs(root, undefined), ["test/console", "test/image"]);
  const [second, third] = [commit(root, { a: "" }), commit(root, { b: "" })];
  assert.equal(baseCommit(root), second);
  git(root, "update-ref", "refs/remotes/origin/main", third);
  assert.equal(baseCommit(root), second);
  git(root, "update-ref", "refs/remotes/origin/main", first);
  assert.equal(baseCommit(root), first);
  assert.equal(baseCommit(root, "HEAD"), third);
  assert.throws(() => baseCommit(root, "nothing"), /TEST_BASE=nothing: expected a commit/);
});

test("every input of a slow suite exists, so that a move cannot disconnect it", () => {
  const suites = suitesWithChangedInputs(repository, undefined);
  assert.ok(suites.includes("test/appliance"));
  for (const pathspec of suites.flatMap((suite) => readPathspecs(repository, suite))) {
    assert.notEqual(git(repository, "ls-files", "--", pathspec), "", pathspec);
  }
});
