// @reads tree
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { skipOutsideCi } from "../test/support/skip.ts";
import { root } from "./package/identity.ts";
import { isInstalled } from "./package/tools.ts";

test("shellcheck finds no errors in the tests that run on a Debian root", (t) => {
  if (!isInstalled("shellcheck")) return skipOutsideCi(t, "shellcheck is missing: apt-get install shellcheck");
  const appliance = join(root, "test/appliance");
  const sections = ["sections", "ansible", "guide", "release"].flatMap((suite) =>
    readdirSync(join(appliance, suite)).map((name) => `${suite}/${name}`),
  );
  const files = [
    "boot-machine",
    "checks",
    "conversion",
    "extended/installers",
    "extended/refusals",
    "install-upstream",
    "make-certificates",
    "host",
    "in-container",
    "load",
    "machines",
    "playbook",
    "repository",
    "run-section",
    "site",
    ...sections,
  ];
  const scripts = ["test-appliance", "test-new-machine"].map((name) => join(root, "scripts", name));
  const paths = [...scripts, ...files.map((name) => join(appliance, name))];
  const { stdout, status } = spawnSync("shellcheck", ["--external-sources", ...paths], { cwd: root, encoding: "utf8" });
  assert.equal(status, 0, stdout);
});

test("the test of the packages names a wrong argument and the allowed ones", () => {
  const output = (...args: string[]) => {
    const { stderr, status } = spawnSync(join(root, "scripts/test-appliance"), args, { encoding: "utf8" });
    assert.equal(status, 2);
    return stderr;
  };
  assert.match(output("--only", "nothing"), /^no section 'nothing': there are .*sections\/install /);
  assert.match(output("--part", "3/2"), /^no part '3\/2': expected <number>\/<parts>, such as 1\/2$/m);
  assert.match(output("--quick"), /^unknown argument --quick: allowed are --only <section>, /);
});
