// The decoders of the backend's files and key-values.

import { MemoryDisk } from "../../src/platform/base/testing/memory-disk.ts";
import { BackendError } from "../../src/store/backend/backend-error.ts";
import { Checksums, rootKey } from "../../src/store/backend/checksums.ts";
import { Segment } from "../../src/store/backend/segments/segment.ts";
import { encodePut, listHistory } from "../../src/store/backend/testing/history-records.ts";
import { createMemoryDisk } from "../../src/store/backend/testing/memory-backend.ts";
import { CorruptPageError, openStore } from "../../src/store/mvcc/index.ts";
import { EagerClock } from "../../src/store/mvcc/testing/eager-clock.ts";
import type { FuzzTarget } from "./fuzz-target.ts";

const records = Buffer.concat([encodePut(2), encodePut(3)]);

function createSegment(disk: MemoryDisk): Segment {
  return new Segment({ disk, dir: "", assertReadable: () => undefined, onDamage: () => undefined }, 1);
}

/** The descriptor stays valid, as it has a checksum of its own. A file that is accepted must have the same records. */
function segmentFiles({ isSealed }: { readonly isSealed: boolean }): Promise<FuzzTarget> {
  const written = createSegment(new MemoryDisk());
  written.append(records, true);
  if (isSealed) written.seal();
  const sample = Buffer.alloc(written.file.byteLength);
  const decode = async (bytes: Buffer): Promise<void> => {
    const disk = new MemoryDisk();
    const segment = createSegment(disk);
    await (await disk.open(`/${segment.file.name}`, "create")).write(bytes, 0);
    await segment.load(written.describe());
    await segment.verify();
    if (!bytes.subarray(0, sample.length).equals(sample)) throw new Error("a changed segment was accepted");
  };
  const name = isSealed ? "sealed segments" : "unsealed segments";
  return written.file.read(sample, 0).then(() => ({ name, samples: [sample], refusals: [BackendError], decode }));
}

/** Pages of formats 1 and 2 have no checksum, so their bytes reach the segments and the key index. */
async function migratePage(page: Buffer): Promise<void> {
  const stores = createMemoryDisk();
  await (await stores.open()).close();
  stores.tamper((pairs) => pairs.set("\x06page", page));
  const backend = await stores.open();
  try {
    await listHistory(backend);
    await (await openStore({ backend, clock: new EagerClock() })).close();
  } finally {
    await backend.close();
  }
}

async function rootRecords(): Promise<FuzzTarget> {
  const stores = createMemoryDisk();
  const backend = await stores.open();
  backend.setConsistentIndex({ index: 1, term: 1 });
  await backend.commit();
  await backend.close();
  const samples: Buffer[] = [];
  stores.tamper((pairs) => samples.push(pairs.get(rootKey.toString("latin1"))!));
  return { name: "root records", samples, refusals: [BackendError], decode: (bytes) => new Checksums(bytes) };
}

export async function backendTargets(): Promise<readonly FuzzTarget[]> {
  return [
    await segmentFiles({ isSealed: true }),
    await segmentFiles({ isSealed: false }),
    await rootRecords(),
    { name: "pages of format 2", samples: [records], refusals: [BackendError, CorruptPageError], decode: migratePage },
  ];
}
