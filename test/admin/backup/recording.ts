// A process that records changes, as etcd-backup-changes.service, in this one.
import assert from "node:assert/strict";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { parseChangeFileName, readFrames } from "../../../src/admin/backup/change-file.ts";
import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { fakeIo } from "../../../src/platform/cli/testing/fake-io.ts";

export interface Recording {
  readonly stderrText: string;
  /** Resolves once changes are recorded as they happen. @param revision the last one before that @default any */
  begun(revision?: number): Promise<void>;
  /** Resolves once this revision is recorded. */
  until(revision: number): Promise<void>;
  /** Ends it as systemd does. */
  stop(): Promise<void>;
}

/** @param flags of etcdctl */
export function startRecording(t: TestContext, { directory, endpoint, flags = [] }: RecordingOptions): Recording {
  const io = fakeIo({ env: endpoint === undefined ? {} : { ETCDCTL_ENDPOINTS: endpoint } });
  let hasEnded = false;
  const exited = runEtcdctl(["backup", "--follow", "--directory", directory, ...flags], io);
  void exited.then(() => {
    hasEnded = true;
  });
  const stop = async (): Promise<void> => {
    io.interrupt();
    assert.equal(await exited, 0, io.stderrText);
  };
  t.after(stop);
  return {
    get stderrText() {
      return io.stderrText;
    },
    async begun(revision) {
      const sentence = `recording changes after revision ${revision === undefined ? "" : `${revision},`}`;
      while (!io.stderrText.includes(sentence)) {
        assert.ok(!hasEnded, io.stderrText);
        await new Promise((resolve) => setTimeout(resolve, 5));
      }
    },
    async until(revision) {
      while ((await lastRecorded(directory)) < revision) {
        assert.ok(!hasEnded, io.stderrText);
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
    },
    stop,
  };
}

interface RecordingOptions {
  readonly directory: string;
  /** @default that of `--member-file` */
  readonly endpoint?: string;
  readonly flags?: readonly string[];
}

export async function lastRecorded(directory: string): Promise<number> {
  const names = await readdir(directory).catch(() => []);
  let last = 0;
  for (const name of names) {
    if (parseChangeFileName(name) === undefined) continue;
    for await (const { frame } of readFrames(join(directory, name))) {
      if (frame.kind === "changes") last = Math.max(last, frame.events.at(-1)!.kv!.modRevision);
    }
  }
  return last;
}
