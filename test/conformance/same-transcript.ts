import assert from "node:assert/strict";

/** Lines before and after the first difference that a failure shows. */
const contextLines = 8;

/** Like `assert.equal`, whose diff of two long texts takes minutes. */
export function assertSameTranscript(actual: string, expected: string): void {
  if (actual === expected) return;
  const [actualLines, expectedLines] = [actual.split("\n"), expected.split("\n")];
  let index = 0;
  while (actualLines[index] === expectedLines[index]) index++;
  const excerpt = (lines: readonly string[]) => ({
    firstDifferentLine: index + 1,
    lines: lines.slice(Math.max(0, index - contextLines), index + contextLines),
  });
  assert.deepEqual(excerpt(actualLines), excerpt(expectedLines));
}
