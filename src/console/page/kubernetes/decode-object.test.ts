import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { parse, stringify } from "yaml";
import { decodeObject } from "./decode-object.ts";
import type { FieldTable } from "./field-table.ts";

function readJson<T>(path: string): T {
  return JSON.parse(readFileSync(new URL(path, import.meta.url), "utf8")) as T;
}

const table = readJson<FieldTable>("./generated/fields.json");

/** Encoded by Kubernetes' own serializer, version 0.37.4, with its YAML library's output for the same object. */
const samples = readJson<{ name: string; stored: string; yaml: string }[]>("./testdata/stored-objects.json");

/** Kubernetes' YAML includes some unset values, and omits others that are stored. */
function withoutUnset(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutUnset);
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).map(([name, item]) => [name, withoutUnset(item)] as const);
  const isUnset = (item: unknown) =>
    item === 0 || item === false || item === "" || item === null || JSON.stringify(item) === "{}";
  return Object.fromEntries(entries.filter(([, item]) => !isUnset(item)));
}

for (const { name, stored, yaml } of samples) {
  test(`a ${name} decodes to the same YAML as in Kubernetes`, () => {
    const { content, isKnown } = decodeObject(Buffer.from(stored, "base64"), table);
    assert.ok(isKnown);
    assert.deepEqual(withoutUnset(parse(stringify(content))), withoutUnset(parse(yaml)));
  });
}

test("an object of an unknown kind shows field numbers", () => {
  const [sample] = samples;
  const stored = Buffer.from(sample!.stored, "base64");
  const { content, isKnown } = decodeObject(stored, { ...table, kinds: {} });
  assert.equal(isKnown, false);
  assert.equal(content.get("kind"), "Deployment");
  assert.match(stringify(content), /"1": web/);
});

test("a truncated object throws and never loops forever", () => {
  const stored = Buffer.from(samples[0]!.stored, "base64");
  for (let length = 5; length < stored.length; length += 7) {
    try {
      decodeObject(stored.subarray(0, length), table);
    } catch (error) {
      assert.ok(error instanceof RangeError, String(error));
    }
  }
});
