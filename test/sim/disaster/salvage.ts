import type { Clock } from "../../../src/platform/base/index.ts";
import type { MemoryDisk } from "../../../src/platform/base/testing/memory-disk.ts";
import { readLogRemains, WalMissingError } from "../../../src/store/wal/index.ts";
import { SimulationFailure } from "../cluster/failure.ts";
import { LogChecker } from "../cluster/log-checker.ts";
import { drawClockFaults } from "../cluster/plan.ts";
import { restoreMachines, salvageToFile } from "../cluster/restore.ts";
import { Incarnation } from "../world/incarnation.ts";
import { dirs, type Machine } from "../world/machine.ts";
import { MachineClock } from "../world/machine-clock.ts";
import type { Ledger } from "./ledger.ts";
import type { Site } from "./site.ts";

/**
 * Like `etcdutl snapshot salvage` on one machine, followed by `etcdctl restore` on new ones. If the salvage finds
 * nothing, `backup` is restored instead. Without one, or if the WAL has a readable entry, that fails the run.
 */
export async function salvageAndRestore(
  source: Machine,
  { site, ledger, backup }: { site: Site; ledger: Ledger; backup?: MemoryDisk | undefined },
): Promise<void> {
  const { loop, random, plan, trace } = site;
  const clock = new MachineClock({ loop, random, incarnation: new Incarnation(loop) }, drawClockFaults(random, plan));
  // A salvage cannot know of writes that only other members had.
  const isOnlyVoter = plan.memberCount + site.learners === 1;
  const lastIndex = isOnlyVoter
    ? Infinity
    : (source.running?.member.raft.appliedIndex ?? source.position?.commit.index ?? 0);
  const disk = source.disks.files.crashed({ unsynced: "kept" });
  for (const machine of [...site.machines]) site.retire(machine);
  const { report, file } = await salvageToFile(disk, clock).catch(async (error: unknown) => {
    if (backup === undefined || !/Cannot salvage anything/.test(String(error))) throw error;
    const entryCount = await countReadableEntries(disk, clock);
    if (entryCount > 0)
      throw new SimulationFailure("a salvage uses the WAL", `${source.name} has ${entryCount} readable entries`);
    site.count("remedy: restore a backup");
    const restored = await salvageToFile(backup, clock);
    return { ...restored, report: { ...restored.report, lostKeys: ledger.keys } };
  });
  trace.add(`salvaged ${source.name}: ${JSON.stringify(report)}`);
  const listed = new Set([...report.lostKeys, ...report.uncertainKeys.map(({ key }) => key)]);
  ledger.giveUp(lastIndex);
  ledger.restore({ listed, mayLackKeys: report.lostRevisions.length > 0 });
  site.log = new LogChecker();

  const numbers = Array.from({ length: plan.memberCount }, () => site.takeNumber());
  await restoreMachines({ file, clock, numbers, addMachine: (number, join) => site.add(number, join) });
  for (const machine of site.machines) machine.switchOn();
}

async function countReadableEntries(disk: MemoryDisk, clock: Clock): Promise<number> {
  try {
    return (await readLogRemains(disk, { dir: dirs.wal, clock })).entries.length;
  } catch (error) {
    if (error instanceof WalMissingError) return 0;
    throw error;
  }
}
