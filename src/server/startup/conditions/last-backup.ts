// When this machine's newest verified backup was taken, so that doctor can tell on every machine of the cluster.
import { readFile } from "node:fs/promises";
import { basename } from "node:path";
import type { Clock } from "../../../platform/base/index.ts";

type Environment = Readonly<Record<string, string | undefined>>;

const rereadMs = 60_000;

/** Returns a function that reads the time from the metrics of the member's backup service. It never rejects. */
export function openLastBackup(env: Environment, clock: Pick<Clock, "monotonicMs">): () => Promise<number | undefined> {
  const path = findMetricsFile(env);
  let last: { readonly atMs: number | undefined; readonly readMs: number } | undefined;
  return async () => {
    if (path !== undefined && (last === undefined || clock.monotonicMs() - last.readMs >= rereadMs)) {
      const text = await readFile(path, "utf8").catch(() => "");
      const seconds = Number(/^etcd_backup_last_success_timestamp_seconds\{.*\} (\S+)$/m.exec(text)?.[1]);
      last = { atMs: seconds > 0 ? 1_000 * seconds : undefined, readMs: clock.monotonicMs() };
    }
    return last?.atMs;
  };
}

/** The packaged units name their runtime directory after themselves. */
export function findMetricsFile({ ETCD_BACKUP_METRICS_FILE, RUNTIME_DIRECTORY = "" }: Environment): string | undefined {
  const [unit, instance = "default"] = /^etcd(?:@(.+))?$/.exec(basename(RUNTIME_DIRECTORY)) ?? [];
  return ETCD_BACKUP_METRICS_FILE || (unit && `/var/cache/etcd-backup/etcd_backup_${instance}.prom`);
}
