import { MemoryDisk } from "../../../src/platform/base/testing/memory-disk.ts";
import { makeNamesDurable } from "../../../src/platform/host/index.ts";
import { emptyConfState } from "../../../src/raft/index.ts";
import { salvage } from "../../../src/server/core/index.ts";
import { StoreFiles } from "../../../src/server/core/snapshots/store-files.ts";
import { silentLogger as logger } from "../../../src/store/apply/testing/key-space.ts";
import { openSimulatedBackend } from "../../../src/store/backend/testing/simulated-backend.ts";
import { sha1 } from "../../../src/store/datadir/data-dir.ts";
import { beginLog, leftOutOfRestore } from "../../../src/store/datadir/restore-member.ts";
import { computeClusterId, initialMembers, loadMembership } from "../../../src/store/membership/index.ts";
import { importStore, planStoreImage } from "../../../src/store/snapshot/index.ts";
import { LogChecker } from "../cluster/log-checker.ts";
import { drawClockFaults, numberOf, peerUrlOf } from "../cluster/plan.ts";
import { Incarnation } from "../world/incarnation.ts";
import { dirs, type Machine } from "../world/machine.ts";
import { MachineClock } from "../world/machine-clock.ts";
import type { Ledger } from "./ledger.ts";
import type { Site } from "./site.ts";

/** Like `etcdutl snapshot salvage` on one machine, followed by `etcdctl restore` on new ones. */
export async function salvageAndRestore(
  source: Machine,
  { site, ledger }: { site: Site; ledger: Ledger },
): Promise<void> {
  const { loop, random, plan, trace } = site;
  const clock = new MachineClock({ loop, random, incarnation: new Incarnation(loop) }, drawClockFaults(random, plan));
  const open = (disk: MemoryDisk) => openSimulatedBackend({ disk, dir: dirs.store, writeBufferBytes: 64 << 10 });
  // A salvage cannot know of writes that only other members had.
  const isOnlyVoter = plan.memberCount + site.learners === 1;
  const lastIndex = isOnlyVoter
    ? Infinity
    : (source.running?.member.raft.appliedIndex ?? source.position?.commit.index ?? 0);
  const disk = source.disks.files.crashed({ unsynced: "kept" });
  for (const machine of [...site.machines]) site.retire(machine);
  const scratch = new MemoryDisk();
  const into = await open(scratch);
  const report = await salvage({ disk, clock, logger, dirs, into, hashPassword: async (password) => password });
  trace.add(`salvaged ${source.name}: ${JSON.stringify(report)}`);
  const listed = new Set([...report.lostKeys, ...report.uncertainKeys.map(({ key }) => key)]);
  ledger.giveUp(lastIndex);
  ledger.restore({ listed, mayLackKeys: report.lostRevisions.length > 0 });
  site.log = new LogChecker();

  const image = await planStoreImage({ snapshot: await into.snapshot(), confState: emptyConfState, clock });
  const files = new StoreFiles(scratch, { dir: "/data", clock });
  await files.receive(0, image.chunks());
  const { file } = await files.open(0);
  const numbers = Array.from({ length: plan.memberCount }, () => site.takeNumber());
  const members = initialMembers(
    numbers.map((number) => ({ name: `m${number}`, peerUrls: [peerUrlOf(number)] })),
    { token: "restored", sha1 },
  );
  const clusterId = computeClusterId(
    members.map(({ id }) => id),
    sha1,
  );
  const place = { index: members.length, term: 1 };
  for (const { id: memberId, peerUrls } of members) {
    const { files: target, preallocatedBytesMax } = site.add(numberOf(peerUrls[0]!), {
      clusterId,
      memberId,
      members,
    }).disks;
    target.configure({ preallocatedBytesMax });
    const backend = await open(target);
    const membership = await loadMembership({ backend });
    const change = async (): Promise<void> => {
      for (const member of members) membership.applyConfiguration({ kind: "add", member });
    };
    await importStore({
      file,
      metadata: place,
      isNewLog: true,
      leftOut: leftOutOfRestore,
      backend,
      clock,
      logger,
      change,
    });
    await backend.close();
    await beginLog(dirs, { clusterId, memberId, membership, place }, { disk: target, clock, logger });
    await makeNamesDurable(target, dirs.wal);
  }
  for (const machine of site.machines) machine.switchOn();
}
