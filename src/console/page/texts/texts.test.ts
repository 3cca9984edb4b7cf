import assert from "node:assert/strict";
import { test } from "node:test";
import { chinese } from "./chinese.ts";
import { english } from "./english.ts";
import { formatterFor } from "./formatter.ts";

/** Each string by its path; templates are called with sample arguments. */
function textsOf(table: object, path = ""): Map<string, string> {
  const texts = new Map<string, string>();
  for (const [name, value] of Object.entries(table)) {
    if (name === "editorPhrases" || name === "finding") continue;
    if (typeof value === "string") texts.set(path + name, value);
    else if (typeof value === "function") {
      const isCounted = value.length > 1 && !/^\((done|shown|total|from|voters|alarm)/.test(String(value));
      texts.set(path + name, isCounted ? value(2, "2", "2") : value("2", "2", "2"));
    } else for (const [below, text] of textsOf(value, `${path}${name}.`)) texts.set(below, text);
  }
  return texts;
}

test("both languages define every string, and each is translated", () => {
  const translated = textsOf(chinese);
  for (const [name, text] of textsOf(english)) {
    assert.ok(text.trim() !== "", `${name} is empty`);
    assert.match(translated.get(name) ?? "", /\p{Script=Han}/u, `${name} is not translated`);
  }
  assert.equal(translated.size, textsOf(english).size);
});

test("numbers, sizes and times are readable", () => {
  const format = formatterFor("en");
  assert.equal(format.number(12345678901234567890n), "12,345,678,901,234,567,890");
  assert.deepEqual([0, 999, 1536, 2 * 1024 ** 3].map(format.bytes), ["0 B", "999 B", "1.54 kB", "2.15 GB"]);
  assert.deepEqual([0, 59, 7500, 90_000].map(format.seconds), ["0 sec", "59 sec", "2 hr 5 min", "1 day 1 hr"]);
  const now = new Date("2026-01-10T00:00:00Z");
  assert.equal(format.ago(new Date("2026-01-07T00:00:00Z"), now), "3 days ago");
});
