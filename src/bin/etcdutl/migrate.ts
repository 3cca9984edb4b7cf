import { badArguments, CliError, type CliInvocation, exitCodes, goQuoteText } from "../../platform/cli/index.ts";
import type { Backend } from "../../store/backend/index.ts";
import {
  acquireDataDir,
  exists,
  hasUnappliedWrites,
  type MemberTools,
  openBackendInPlace,
} from "../../store/datadir/index.ts";
import { memberPaths } from "../../store/datadir/layout/index.ts";
import { compareMinors, parseVersion } from "../../store/membership/index.ts";
import { createRevisionImporter, openStore } from "../../store/mvcc/index.ts";
import { listV2Keys, loadV2Store, unixNs, type V2Key } from "../../store/v2store/index.ts";
import { mvccpb } from "../../wire/protobuf/index.ts";

const explanation = `cannot migrate the schema of a data directory: this etcd uses the same schema for all versions.
To run upstream etcd of another version, create a data directory for it with "etcdutl export --target-version X.Y".
To convert a data directory of upstream etcd, use "etcdutl import"`;

/** Upstream etcd 3.6 and later record a storage version in their files; the appliance has none to migrate. */
export async function run({ flags }: CliInvocation): Promise<void> {
  checkTarget(flags.text("target-version"));
  throw new CliError(exitCodes.error, explanation);
}

/** Uses the same messages as upstream etcdutl. @throws {CliError} */
function checkTarget(text: string): void {
  if (text.split(".").length !== 2) {
    throw badArguments(`wrong target version format, expected "X.Y", got ${goQuoteText(text)}`);
  }
  const version = parseVersion(`${text}.0`);
  if (version === undefined) {
    throw badArguments(`failed to parse target version: ${goQuoteText(text)} is not a valid version`);
  }
  if (compareMinors(version, parseVersion("3.5.0")!) < 0) {
    throw badArguments(`target version ${goQuoteText(text)} not supported. Minimal "3.5"`);
  }
}

const { KeyValue } = mvccpb;

interface V2Migration {
  readonly dataDir: string;
  /** Empty if the WAL is in the data directory. */
  readonly walDir: string;
  /** Skips keys with a TTL. */
  readonly leavesOutTtls: boolean;
}

/** Size of the page cache while the key space is checked. */
const pageCacheBytesMax = 1 << 20;

/**
 * Copies the keys of the v2 store of a stopped member to its key space, with their indexes as revisions, as `etcdctl
 * migrate` of 3.4 does. The copy is atomic. Returns the number of keys, and the last one's revision.
 * @throws {Error} with a single-line message
 */
export async function migrateV2Keys(
  { dataDir, walDir, leavesOutTtls }: V2Migration,
  tools: MemberTools,
): Promise<{ readonly keys: number; readonly revision: number }> {
  const { store, upstreamStore, wal } = memberPaths(dataDir, walDir);
  if (!(await exists(store))) {
    throw new Error(
      (await exists(upstreamStore))
        ? `${dataDir} holds a member of upstream etcd: import it first with etcdutl import`
        : `${dataDir} holds no member of this etcd: ${store} does not exist`,
    );
  }
  if (!(await exists(wal))) throw new Error(`${wal} does not exist; if the WAL is in another directory, set --wal-dir`);
  const lock = await acquireDataDir(dataDir, tools);
  try {
    const backend = await openBackendInPlace(dataDir, tools);
    try {
      await rejectKeys(backend, dataDir, tools);
      if (await hasUnappliedWrites({ backend, wal }, tools)) {
        throw new Error(
          `Cannot migrate ${dataDir}: its WAL has writes that are not applied, so it would get other keys than its peers; stop the clients, start the members, stop them cleanly, and try again. If others are migrated already, replace this member instead`,
        );
      }
      const v2 = await loadV2Store({ backend, nowNs: () => unixNs(tools.clock) });
      const keys = listV2Keys(v2).filter(({ expires }) => !(expires && leavesOutTtls));
      write(keys, backend);
      await backend.commit({ sync: true });
      return { keys: keys.length, revision: keys.at(-1)?.modifiedIndex ?? 1 };
    } finally {
      await backend.close();
    }
  } finally {
    lock.release();
  }
}

async function rejectKeys(backend: Backend, dataDir: string, { clock }: MemberTools): Promise<void> {
  const store = await openStore({ backend, clock, pageCacheBytesMax });
  const { currentRevision } = store;
  await store.close();
  if (currentRevision <= 1) return;
  throw new Error(
    `Cannot migrate ${dataDir}: it already has v3 keys (revision ${currentRevision}); copy the v2 keys with a script, or migrate into an empty member`,
  );
}

/** Writes each key at the revision of its v2 index. The revisions have gaps, so the history is marked as compacted. */
function write(keys: readonly V2Key[], backend: Backend): void {
  const last = keys.at(-1);
  if (last === undefined) return;
  const compacted = revisionKey(last.modifiedIndex);
  for (const name of ["scheduledCompactRev", "finishedCompactRev"]) {
    backend.put("meta", Buffer.from(name), compacted);
  }
  const importer = createRevisionImporter({
    append: (records) => backend.history.appendBlocks(records),
    meta: () => compacted,
  });
  for (const { key, value, createdIndex, modifiedIndex } of keys) {
    const pair = KeyValue.create({
      key: Buffer.from(key),
      value: Buffer.from(value),
      createRevision: createdIndex,
      modRevision: modifiedIndex,
      version: 1,
    });
    importer.add(revisionKey(modifiedIndex), KeyValue.encode(pair));
  }
  importer.end();
}

/** As in upstream etcd's bucket `key`: main and sub revision, 8 bytes each, separated by an underscore. */
function revisionKey(revision: number): Buffer {
  const key = Buffer.alloc(17);
  key.writeBigUInt64BE(BigInt(revision));
  key.write("_", 8);
  return key;
}
