import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";

/** A directory that is removed after the test, and after what the test stops. */
export async function temporaryDirectory(t: TestContext): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), "etcd-test-"));
  // A hook that fails aborts the remaining hooks, and removing fails while a server still writes. Hooks of hooks run
  // last.
  t.after(() => t.after(() => rm(path, { recursive: true, force: true })));
  return path;
}
