import assert from "node:assert/strict";
import { test } from "node:test";
import { addMarks, compareHistories, resumeMarks, type TermMark } from "./term-marks.ts";
import { type Entry, EntryType } from "./types.ts";

/** Each word is an entry: a digit for its term, and then its data. */
function parse(log: string): Entry[] {
  return log
    .split(" ")
    .map((word, at) => ({ index: at + 1, term: +word[0]!, type: EntryType.normal, data: Buffer.from(word.slice(1)) }));
}

/** @param start - After this entry, the member continued from a snapshot, with what `recall` leaves of its marks. */
function historyOf(log: string, start = 0, recall = (marks: TermMark[]) => marks) {
  let marks: TermMark[] = [];
  const entries = parse(log);
  for (const entry of entries) {
    addMarks(marks, entry);
    if (entry.index === start) marks = resumeMarks(recall(marks), entry);
  }
  return { marks, end: entries.at(-1)! };
}

const leaders = "1 1a 1b 2 2 2c 2d 4 4e 5 5f";
const forget = (): TermMark[] => [];

test("every prefix of the leader's log is included, wherever either member has restarted", () => {
  const words = leaders.split(" ");
  for (let length = 1; length < words.length; length++) {
    for (let start = 0; start <= words.length; start++) {
      const prefix = words.slice(0, length).join(" ");
      for (const follower of [historyOf(prefix), historyOf(prefix, start), historyOf(prefix, start, forget)]) {
        assert.equal(compareHistories(follower, historyOf(leaders, start)), "included", `${length} ${start}`);
        assert.match(compareHistories(follower, historyOf(leaders, start, forget)), /included|unknown/);
      }
    }
  }
});

test("no other history is included, even if it has the same terms at the same indexes", () => {
  const judge = (log: string) => compareHistories(historyOf(log), historyOf(leaders, 9));
  assert.equal(judge("1 1a 1b 1x"), "conflict");
  assert.equal(judge("1 1a 1b 3 3x"), "doubtful");
  assert.equal(judge("1 1a 1b 2 2 2x"), "doubtful");
  assert.equal(judge("1 1a 1b 2 2 2x 2d 4"), "doubtful");
  assert.equal(judge("1 1a 6"), "doubtful");
});

test("a leader without marks shows only that it is still in the follower's term", () => {
  const upstream = { marks: [], end: parse(leaders).at(-1)! };
  assert.equal(compareHistories(historyOf("1 1a 1b 2 2 2c 2d 4 4e 5"), upstream), "included");
  assert.equal(compareHistories(historyOf("1 1a 1b 2 2 2c"), upstream), "unknown");
  assert.equal(compareHistories({ marks: [], end: { index: 0, term: 0 } }, upstream), "included");
});

test("marks that miss a term before the snapshot are dropped", () => {
  const outdated = historyOf(leaders, 9, (marks) => marks.filter(({ term }) => term === 1));
  assert.equal(compareHistories(historyOf("1 1a 1b 2 2 2c"), outdated), "unknown");
});
