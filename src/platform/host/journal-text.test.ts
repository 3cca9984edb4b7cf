import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { journalEntry } from "./journal-entry.ts";
import { eventSentences, formatJournalText, noticeEvents, repeatedEvent } from "./journal-text.ts";

const id = "91bc3c398fb3c146";
const names = new Map([[id, "m2"]]);

test("IDs become names, except in paths, and no value can forge a line or show a password", () => {
  const fields = {
    "local-member-id": id,
    "peer-id": id,
    voters: [id, "feedfacecafe"],
    path: `/a/${id}`,
    error: "a\n\x1b http://u:secret@h",
  };
  const text = formatJournalText("event", fields, names);
  assert.ok(text.startsWith(`event (peer: m2; voters: m2, feedfacecafe; path: /a/${id}; error: a`), text);
  assert.doesNotMatch(text, /\p{Cc}|secret/u);
});

test("only with the setting, the line moves to a field and an election is a notice; audit entries stay", () => {
  const context = { member: "1", cluster: "2", term: 3, revision: 4, listNames: () => names };
  const format = (msg: string, isReadable: boolean) =>
    `${journalEntry("{}", { level: "info", caller: "", msg, fields: { leader: id, term: 3 } }, context, { isReadable })}`;
  assert.match(format("elected leader", true), /^MESSAGE=m2 is the leader in term 3\nETCD_DETAILS={}\nPRIORITY=5\n/);
  for (const text of [format("elected leader", false), format("audit", true)])
    assert.match(text, /^MESSAGE={}\nPRIORITY=6\n/);
});

test("every event in the tables is logged somewhere", () => {
  const files = globSync(join(import.meta.dirname, "../../{bin,proxy,raft,server,store}/**/*.ts")).filter(
    (path) => !path.endsWith(".test.ts"),
  );
  const source = files.map((path) => readFileSync(path, "utf8")).join();
  assert.deepEqual(
    [repeatedEvent, ...noticeEvents, ...eventSentences.keys()].filter((event) => !source.includes(`"${event}"`)),
    [],
  );
});
