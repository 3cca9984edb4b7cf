import assert from "node:assert/strict";
import { test } from "node:test";
import { pprof } from "../protobuf/index.ts";
import { type SampledCall, toPprof } from "./pprof.ts";

function call(functionName: string, value: number, ...children: SampledCall[]): SampledCall {
  const callFrame = { functionName, url: `file:///src/${functionName}.ts`, lineNumber: 4 };
  return { callFrame, values: [value], children };
}

test("a tree of calls becomes a list of stacks", () => {
  const tree = call("(root)", 0, call("outer", 3, call("inner", 5), call("", 0)));
  const profile = pprof.Profile.decode(
    toPprof(tree, {
      valueTypes: [["cpu", "nanoseconds"]],
      period: ["cpu", "nanoseconds", 1_000],
      program: "/bin/node",
      startMs: 2,
      durationMs: 3,
    }),
  );
  const text = (index: number) => profile.stringTable[index];
  const names = new Map(profile.functions.map(({ id, name }) => [id, text(name)]));
  const locations = new Map(profile.location.map(({ id, line }) => [id, line[0]!]));
  const stacks = profile.sample.map(({ locationId, value }) => [
    locationId.map((id) => names.get(locations.get(id)!.functionId)),
    value,
  ]);
  assert.deepEqual(stacks, [
    [["outer"], [3]],
    [["inner", "outer"], [5]],
  ]);
  assert.equal(text(0), "");
  assert.deepEqual(
    profile.sampleType.map(({ type, unit }) => [text(type), text(unit)]),
    [["cpu", "nanoseconds"]],
  );
  const [{ filename, startLine } = assert.fail()] = profile.functions;
  assert.deepEqual([text(filename), startLine], ["/src/outer.ts", 5]);
  assert.deepEqual([profile.timeNanos, profile.durationNanos], [2_000_000n, 3_000_000]);
});
