import assert from "node:assert/strict";
import { test } from "node:test";
import { type Command, parseCommandLine } from "../../platform/cli/index.ts";
import { fakeIo } from "../../platform/cli/testing/fake-io.ts";
import { watchFlags } from "./commands/nested.ts";
import { parseWatchSpec, watchedByEnvironment } from "./watch.ts";

const commands: Command = { name: "", short: "", commands: [{ name: "watch", short: "", flags: watchFlags }] };

/** Describes the watched keys and the program. */
function ordered(words: string, env: Readonly<Record<string, string>> = {}) {
  const parsed = parseCommandLine(commands, ["watch", ...words.split(" ").filter(Boolean)]);
  const environment = watchedByEnvironment(fakeIo({ env }));
  const { options, program } = parseWatchSpec(parsed, environment);
  return [options.key.toString(), options.rangeEnd?.toString(), ...program];
}

function refused(words: string, env: Readonly<Record<string, string>>, message: string): void {
  assert.throws(() => ordered(words, env), { name: "CliError", exitCode: 128, message });
}

test("operands are a key and the end of a range, or a prefix", () => {
  assert.deepEqual(ordered("a"), ["a", undefined]);
  assert.deepEqual(ordered("a c"), ["a", "c"]);
  assert.deepEqual(ordered("a --prefix"), ["a", "b"]);
});

test("the program follows --, even if it has the same name as the key", () => {
  assert.deepEqual(ordered("a -- echo x"), ["a", undefined, "echo", "x"]);
  assert.deepEqual(ordered("a -- a"), ["a", undefined, "a"]);
  assert.deepEqual(ordered("a c --prev-kv -- echo --prefix"), ["a", "c", "echo", "--prefix"]);
  refused("a --", {}, "bad number of arguments (found separator --, but no commands)");
});

test("without operands the keys come from the environment", () => {
  const env = { ETCDCTL_WATCH_KEY: "k", ETCDCTL_WATCH_RANGE_END: "m" };
  assert.deepEqual(ordered("", env), ["k", "m"]);
  assert.deepEqual(ordered("-- echo", env), ["k", "m", "echo"]);
  refused("a", env, "bad number of arguments (found conflicting environment key)");
  const end = { ETCDCTL_WATCH_RANGE_END: "m" };
  refused("", end, 'ETCDCTL_WATCH_KEY is empty but got ETCDCTL_WATCH_RANGE_END="m"');
});

test("a missing key, too many operands, and an end together with a prefix are rejected", () => {
  refused("", {}, "bad number of arguments");
  refused("a b c", {}, "bad number of arguments");
  refused("a c --prefix", {}, "`range_end` and `--prefix` are mutually exclusive");
});

test("a revision that would be rounded is rejected", () => {
  assert.throws(() => ordered("a --rev 9223372036854775807"), /--rev must not exceed/);
});
