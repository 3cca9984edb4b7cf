import type { Clock } from "../../../src/platform/base/index.ts";
import { MemoryDisk } from "../../../src/platform/base/testing/memory-disk.ts";
import { makeNamesDurable } from "../../../src/platform/host/index.ts";
import { emptyConfState } from "../../../src/raft/index.ts";
import { type JoinedCluster, salvage } from "../../../src/server/core/index.ts";
import { StoreFiles } from "../../../src/server/core/snapshots/store-files.ts";
import { silentLogger as logger } from "../../../src/store/apply/testing/key-space.ts";
import { openSimulatedBackend } from "../../../src/store/backend/testing/simulated-backend.ts";
import { sha1 } from "../../../src/store/datadir/data-dir.ts";
import { beginLog, leftOutOfRestore } from "../../../src/store/datadir/restore-member.ts";
import { incoming, writeExchange } from "../../../src/store/datadir/state/index.ts";
import {
  computeClusterId,
  descendFrom,
  encodeLineage,
  initialMembers,
  type Lineage,
  lineageKey,
  loadMembership,
} from "../../../src/store/membership/index.ts";
import { importStore, planStoreImage } from "../../../src/store/snapshot/index.ts";
import { dirs, type Machine } from "../world/machine.ts";
import { numberOf, peerUrlOf } from "./plan.ts";

const open = (disk: MemoryDisk) => openSimulatedBackend({ disk, dir: dirs.store, writeBufferBytes: 64 << 10 });

/** Like `etcdutl snapshot salvage`. */
export async function salvageToFile(disk: MemoryDisk, clock: Clock) {
  const scratch = new MemoryDisk();
  const into = await open(scratch);
  const report = await salvage({ disk, clock, logger, dirs, into, hashPassword: async (password) => password });
  const image = await planStoreImage({ snapshot: await into.snapshot(), confState: emptyConfState, clock });
  const files = new StoreFiles(scratch, { dir: "/data", clock });
  await files.receive(0, image.chunks());
  const { file } = await files.open(0);
  return { report, file };
}

interface Restore {
  readonly file: Awaited<ReturnType<typeof salvageToFile>>["file"];
  readonly clock: Clock;
  readonly numbers: readonly number[];
  /** With the lineage of the saved cluster, proxies recognize the new one. */
  readonly parent?: Lineage;
  addMachine(number: number, join: JoinedCluster): Machine;
}

/** Like `etcdctl restore` on new machines, which finish the exchange of their data. They are not switched on. */
export async function restoreMachines({ file, clock, numbers, parent, addMachine }: Restore): Promise<void> {
  const members = initialMembers(
    numbers.map((number) => ({ name: `m${number}`, peerUrls: [peerUrlOf(number)] })),
    { token: "restored", sha1 },
  );
  const clusterId = computeClusterId(
    members.map(({ id }) => id),
    sha1,
  );
  const lineage = parent && descendFrom(parent, { founders: members.map(({ id }) => id), nowMs: clock.wallMs(), sha1 });
  const place = { index: members.length, term: 1 };
  for (const { id: memberId, peerUrls } of members) {
    const { files: target, preallocatedBytesMax } = addMachine(numberOf(peerUrls[0]!), {
      clusterId,
      memberId,
      members,
    }).disks;
    target.configure({ preallocatedBytesMax });
    const backend = await open(target);
    const membership = await loadMembership({ backend });
    const change = async (): Promise<void> => {
      for (const member of members) membership.applyConfiguration({ kind: "add", member });
      if (lineage !== undefined) backend.put("meta", lineageKey, encodeLineage(lineage));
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
    await target.rename("/data/member", `/data/member.${incoming}`);
    await writeExchange({ disk: target, dataDir: "/data", walDir: "" }, { parts: [], walDir: "", use: incoming });
  }
}
