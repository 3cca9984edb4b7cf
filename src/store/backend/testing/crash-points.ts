import type { Random } from "../../../platform/base/index.ts";
import type { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";

export interface CrashPoint<Note> {
  /** For the message of a failed assertion. */
  readonly name: string;
  readonly isKill: boolean;
  /** What a restart finds. */
  readonly disk: MemoryDisk;
  readonly note: Note;
}

interface CrashPointOptions<Note> {
  readonly random: Random;
  /** Records what the test expects after a crash at this moment. */
  note(): Note;
  run(): Promise<unknown>;
}

const unchanging: ReadonlySet<string> = new Set(["read", "readFile", "readDirectory", "close"]);

/** The disk after a kill and after three kinds of power cut: before each operation of `run`, and after the last. */
export async function collectCrashPoints<Note>(
  disk: MemoryDisk,
  { random, note, run }: CrashPointOptions<Note>,
): Promise<CrashPoint<Note>[]> {
  const points: CrashPoint<Note>[] = [];
  const collect = (moment: string): undefined => {
    const crashes = {
      kill: { unsynced: "kept" },
      "power cut": { unsynced: "lost" },
      "torn power cut": { unsynced: "torn", random },
      "reordering power cut": { unsynced: "torn", random, names: "any" },
    } as const;
    for (const [kind, crash] of Object.entries(crashes)) {
      points.push({ name: `${kind} ${moment}`, isKill: kind === "kill", disk: disk.crashed(crash), note: note() });
    }
  };
  disk.configure({
    onOperation: ({ kind, path, number }) =>
      unchanging.has(kind) ? undefined : collect(`before operation ${number}, ${kind} ${path}`),
  });
  await run();
  disk.configure({});
  collect("at the end");
  return points;
}
