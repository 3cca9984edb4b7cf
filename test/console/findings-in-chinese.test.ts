import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { findingInChinese } from "../../src/console/page/texts/chinese-findings.ts";

const sources = ["src/admin/doctor/examine.ts", "src/platform/base/finding.ts"];
/** Pieces that the doctor puts together, with 7 for what varies. The texts that come of them follow. */
const pieces = new Set([
  "7 of 7",
  "7 at 7",
  "ahead of",
  "7 ms",
  "member 7",
  "syncing the log",
  "committing the store",
  "7 takes up to 7 (99 of 100)",
  "7 takes up to 7 (99 of 100); 7 ms are advised",
  "its certificate",
  "the certificate 7",
  "7 is valid until 7",
  "7 ended on 7",
  "7 ends in 7 days, on 7",
  "its store has 7",
  "its store has 7, of which 7 are free inside",
  "7 is out of space: the cluster takes no more writes",
  "7  7: 7",
  "--backup PATH",
  "7 has data that differ from the others'",
  "the clock of 7 is 7 s 7 that of this machine",
  "7\n         -> 7",
]);
const whole = [
  "its store has 7 kB of 2 GB",
  "its store has 7 kB of 2 GB, of which 5 kB are free inside",
  ...["ahead of", "behind"].map((side) => `the clock of 7 is 7 s ${side} that of this machine`),
  "member 7 is out of space: the cluster takes no more writes",
  "member 7 has data that differ from the others'",
  ...["its certificate", "the certificate /7"].flatMap((what) => [
    `${what} ended on 7`,
    `${what} ends in 7 days, on 7`,
    `${what} is valid until 7`,
  ]),
  ...["syncing the log", "committing the store"].flatMap((what) => [
    `${what} takes up to more than can be measured (99 of 100)`,
    `${what} takes up to 64 ms (99 of 100); 10 ms are advised`,
  ]),
];

const literal = /"((?:[^"\\\n]|\\.)*)"|`((?:[^`\\]|\\.)*)`/g;
const value = /\$\{(?:[^{}]|\{[^{}]*\})*\}/g;

/** All texts of several words in a source file. */
function textsIn(path: string): string[] {
  const code = readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
  const texts = [...code.replace(/^\s*(?:\/\/|\/?\*).*$/gm, "").matchAll(literal)].map(
    ([, plain, template]) => plain ?? template!.replace(value, "7"),
  );
  return texts.filter((text) => /\w \w|\w: \w/.test(text));
}

test("the console says in Chinese all that etcdctl doctor may say", () => {
  const texts = sources.flatMap(textsIn).filter((text) => !pieces.has(text));
  assert.ok(texts.length > 50);
  const missing = [...texts, ...whole].filter((text) => !/\p{Script=Han}/u.test(findingInChinese(text)));
  assert.deepEqual(missing, []);
  assert.equal(findingInChinese("a text of another release"), "a text of another release");
});
