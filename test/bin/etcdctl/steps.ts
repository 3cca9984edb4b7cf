// Steps that many scenarios share.
import assert from "node:assert/strict";
import { byTier } from "../../../src/platform/base/testing/test-run.ts";
import type { Step } from "./session.ts";

/** The same command in every output format. */
export function inEveryFormat(commandLine: string): Step[] {
  return ["simple", "json", "fields", "protobuf"].map((format) => `${commandLine} -w ${format}`);
}

/** Like `inEveryFormat`, for commands that can print a table; those do not support protobuf. */
export function inEveryTableFormat(commandLine: string): Step[] {
  return ["simple", "json", "fields", "table"].map((format) => `${commandLine} -w ${format}`);
}

export const threeKeys: readonly Step[] = [
  "put b 3",
  "put a 2",
  "put c 1",
  "put a 9",
  "put ab 5",
  "put d ''",
  "put c 1",
];

/** All scenarios in the full tier, and those with these names in the gate. */
export function scenariosByTier<T extends { readonly name: string }>(
  all: readonly T[],
  gateNames: readonly string[],
): readonly T[] {
  const gate = gateNames.map((wanted) => {
    const scenario = all.find(({ name }) => name === wanted);
    assert.ok(scenario !== undefined, `No scenario is named "${wanted}"`);
    return scenario;
  });
  return byTier({ gate, full: all });
}
