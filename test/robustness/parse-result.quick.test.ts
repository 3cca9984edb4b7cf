import assert from "node:assert/strict";
import { test } from "node:test";
import { parseResult } from "./parse-result.ts";

const fault = '    logger.go:146: INFO\tTriggering failpoint\t{"failpoint": "Kill"}\n';
const slow = "    traffic.go:177: Requiring minimal 100.000000 qps before failpoint injection\n";
const judge = (log: string, isSuccess = false) => parseResult(log, { isSuccess, upstream: "/upstream" }).verdict;

test("a run passes only if it had a fault", () => {
  assert.deepEqual([judge(fault, true), judge("PASS\n", true)], ["passed", "skipped"]);
});

test("a low rate hides no other failure", () => {
  assert.equal(judge(fault + slow), "too slow");
  assert.equal(judge(`${fault}${slow}    main_test.go:118: linearization: illegal\n`), "failed");
  assert.equal(judge(`${fault}${slow}panic: Unhandled raft request\n`), "failed");
  assert.equal(judge("unshare: Operation not permitted"), "failed");
});

test("a run that stops at a hidden publication is unchecked, and any other unknown entry fails", () => {
  const panic = (key: string) =>
    `panic: Unhandled raft request: header:{ID:1} range:{} 19001:"\\x08\\x00\\x12\\x03PUT\\x1a&${key}"\n`;
  const publication = panic("/0/members/bf19ae4419db00dc/attributes");
  assert.equal(judge(fault + publication), "unchecked");
  assert.equal(judge(fault + panic("/1/key")), "failed");
  assert.equal(judge(`${fault}    main_test.go:118: a member has exited\n${publication}`), "failed");
});
