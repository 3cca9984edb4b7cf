// Root reads files while their owners replace them. Each test makes a change at one exact point of the read.
import assert from "node:assert/strict";
import {
  chmodSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  promises,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { readTrusted } from "./trusted-path.ts";

/** A directory that others can change, in a process that believes it is root. */
function setUp(t: TestContext) {
  const directory = mkdtempSync(join(tmpdir(), "trusted-path-"));
  t.after(() => rmSync(directory, { recursive: true }));
  chmodSync(directory, 0o770);
  t.mock.method(process as Required<typeof process>, "geteuid", () => 0);
  const [path, staged] = [join(directory, "file"), join(directory, "staged")];
  return {
    directory,
    path,
    read: async () => (await readTrusted(path)).toString(),
    replace(text: string): void {
      writeFileSync(staged, text);
      renameSync(staged, path);
    },
    link(target: string, { isForeign = false } = {}): void {
      symlinkSync(target, staged);
      if (isForeign && process.getuid!() === 0) lchownSync(staged, 65534, 65534);
      // The old link stays, because a new one could otherwise get its inode number within one tick of the ctime.
      if (lstatSync(path, { throwIfNoEntry: false })) renameSync(path, `${path}.${readdirSync(directory).length}`);
      renameSync(staged, path);
    },
  };
}

interface Interference {
  readonly before?: () => void;
  readonly after?: () => void;
  readonly times?: number;
}

/** Runs the changes around the next calls of a function of node:fs/promises for this path. */
function interfere(t: TestContext, name: "open" | "readlink", path: string, changes: Interference): void {
  const original = promises[name] as (...args: unknown[]) => Promise<unknown>;
  let left = changes.times ?? 1;
  const mocked = t.mock.method(promises, name, async (...args: unknown[]) => {
    if (args[0] !== path || left-- <= 0) return original(...args);
    changes.before?.();
    return original(...args).finally(changes.after);
  });
  syncBuiltinESMExports();
  t.after(() => {
    mocked.mock.restore();
    syncBuiltinESMExports();
    assert.ok(left < (changes.times ?? 1) || changes.times === Infinity, "the change was made");
  });
}

test("a file that is replaced just after it was opened is read", async (t) => {
  const { path, read, replace } = setUp(t);
  replace("old");
  interfere(t, "open", path, { after: () => replace("new"), times: 3 });
  assert.equal(await read(), "new");
});

test("a file that is created just before it is opened is read", async (t) => {
  const { path, read, replace } = setUp(t);
  interfere(t, "open", path, { before: () => replace("new") });
  assert.equal(await read(), "new");
});

test("a file that is renamed just after it was opened is missing", async (t) => {
  const { path, read, replace } = setUp(t);
  replace("old");
  interfere(t, "open", path, { after: () => renameSync(path, `${path}.old`) });
  await assert.rejects(read(), { code: "ENOENT" });
});

for (const call of ["open", "readlink"] as const) {
  for (const moment of ["before", "after"] as const) {
    test(`a link that gets a new target ${moment} ${call} is followed, as in a volume of Kubernetes`, async (t) => {
      const { directory, path, read, link } = setUp(t);
      const publish = (version: string): void => {
        mkdirSync(join(directory, version));
        writeFileSync(join(directory, version, "file"), version);
        link(`${version}/file`);
      };
      publish("old");
      const update = (): void => {
        publish("new");
        rmSync(join(directory, "old"), { recursive: true });
      };
      interfere(t, call, path, { [moment]: update });
      assert.equal(await read(), "new");
    });
  }

  test(`a link that is replaced by a file before ${call} is read as that file`, async (t) => {
    const { directory, path, read, replace, link } = setUp(t);
    writeFileSync(join(directory, "target"), "old");
    link("target");
    interfere(t, call, path, { before: () => replace("new") });
    assert.equal(await read(), "new");
  });

  test(`another user's link is rejected if it appears before ${call}`, async (t) => {
    const { directory, path, read, link } = setUp(t);
    writeFileSync(join(directory, "target"), "own");
    link("target");
    interfere(t, call, path, { before: () => link("/etc/passwd", { isForeign: true }) });
    await assert.rejects(read(), { name: "UntrustedLinkError" });
  });

  test(`another user's link that exists only during each ${call} is never followed`, async (t) => {
    const { directory, path, read, link } = setUp(t);
    writeFileSync(join(directory, "target"), "own");
    link("target");
    const before = () => link("/etc/passwd", { isForeign: true });
    interfere(t, call, path, { before, after: () => link("target"), times: Infinity });
    const descriptors = readdirSync("/proc/self/fd").length;
    await assert.rejects(read(), /was replaced each of the 10 times that it was read/);
    assert.equal(readdirSync("/proc/self/fd").length, descriptors);
  });
}
