import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { History } from "../clients/history.ts";
import { filledMember, runTool } from "../members/made-directory.ts";
import { RecordedDirectory } from "../recorder/recorder.ts";
import { monotonicMs } from "../recorder/trace.ts";
import type { Workload } from "../workload.ts";

/** `etcdctl backup` saves a snapshot in a directory that it creates, twice. */
export const backup: Workload = {
  name: "backup",
  async record(workbench) {
    const { bin, recorder, scratch } = workbench;
    const source = await filledMember(workbench, { bin, history: new History() });
    const recorded = new RecordedDirectory(recorder, join(scratch, "recorded"));
    const directory = join(recorded.path, "made", "backups");
    const args = ["--endpoints", source.endpoint, "backup", "--directory", directory];
    const saved: { readonly name: string; readonly atMs: number }[] = [];
    for (let time = 0; time < 2; time++) {
      await runTool(join(bin, "etcdctl"), args, recorded.env);
      const atMs = monotonicMs();
      const known = new Set(saved.map(({ name }) => name));
      const added = backupsIn(directory).filter((name) => !known.has(name));
      saved.push(...added.map((name) => ({ name, atMs })));
    }
    await source.end("SIGKILL");
    return {
      directories: [recorded],
      moments: saved.map(({ atMs }) => atMs),
      async check([path], cutMs) {
        const found = join(path!, "made", "backups");
        const names = new Set(backupsIn(found));
        const lost = saved.filter(({ name, atMs }) => atMs < cutMs && !names.has(name));
        const broken = [...names].filter(
          (name) => !readFileSync(join(found, name)).equals(readFileSync(join(directory, name))),
        );
        return [
          ...lost.map(({ name }) => `${name} is missing, but was reported as saved`),
          ...broken.map((name) => `${name} has its final name, but is incomplete`),
        ];
      },
    };
  },
};

function backupsIn(directory: string): string[] {
  if (!existsSync(directory)) return [];
  return readdirSync(directory).filter((name) => name.endsWith(".db"));
}
