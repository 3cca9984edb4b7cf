import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { buildUpstream } from "../../../scripts/upstream/build-upstream.ts";
import { startEtcd } from "../../../src/client/test-member/index.ts";
import { testSeed } from "../../../src/platform/base/testing/test-run.ts";
import { runCommand } from "../../support/command.ts";
import { ownCommand } from "../../support/own-command.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { generateQuestions } from "./questions.ts";
import { askAppliance, askGo } from "./verdicts.ts";

test("the appliance and Go agree on new addresses", async (t) => {
  if (requireUpstream(t, "go") === undefined) return;
  const questions = await generateQuestions(testSeed, 20_000);
  const expected = askGo(questions).split("\n");
  assert.deepEqual(
    askAppliance(questions)
      .split("\n")
      .filter((line, at) => line !== expected[at]),
    [],
  );
});

test("etcdctl reaches a member by the same endpoints as upstream's", async (t) => {
  if (requireUpstream(t, "go") === undefined) return;
  // Unlike other test servers, this one listens on 127.0.0.1.
  const server = await startEtcd();
  t.after(() => server.stop());
  const programs = [ownCommand("etcdctl"), [join(buildUpstream("3.7.5"), "etcdctl")]];
  const forms = [
    ":#",
    "http://:#",
    "0.0.0.0:#",
    "LOCALHOST:0#",
    "[127.0.0.1]:#",
    "[::ffff:7f00:1]:#",
    "HTTP://u@localhost:#/v3?a",
  ];
  for (const form of forms) {
    const endpoint = form.replace("#", server.endpoint.split(":").at(-1)!);
    for (const [program, ...args] of programs) {
      const words = [...args, "--endpoints", endpoint, "--dial-timeout=20s", "--command-timeout=20s", "put", "a", "1"];
      const { stdout, stderr } = await runCommand(program!, words, { env: { NO_PROXY: "*" } });
      assert.equal(stdout, "OK\n", `${program} with ${endpoint}: ${stderr}`);
    }
  }
});
