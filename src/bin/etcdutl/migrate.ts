import { rm } from "node:fs/promises";
import { join } from "node:path";
import { badArguments, CliError, type CliInvocation, exitCodes, goQuoteText } from "../../platform/cli/index.ts";
import { memberPaths } from "../../platform/host/index.ts";
import { type Backend, openLevelBackend } from "../../store/backend/index.ts";
import { exists, type MemberTools, takeDataDir } from "../../store/datadir/index.ts";
import { compareMinors, parseVersion } from "../../store/membership/index.ts";
import { createPairImporter, openStore } from "../../store/mvcc/index.ts";
import { keysOf, loadV2Store, unixNs, type V2Key } from "../../store/v2store/index.ts";
import { mvccpb } from "../../wire/protobuf/index.ts";

const explanation = `cannot migrate the schema of a data directory: this etcd has one for all versions.
To run upstream etcd of another version, make a data directory for it: "etcdutl export --target-version X.Y".
What upstream etcd has left is taken over by "etcdutl import"`;

/** Upstream etcd from 3.6 on marks its files with a version; the appliance has nothing to mark. */
export async function run({ flags }: CliInvocation): Promise<void> {
  checkTarget(flags.text("target-version"));
  throw new CliError(exitCodes.error, explanation);
}

/** With upstream etcdutl's messages. @throws {CliError} */
function checkTarget(text: string): void {
  if (text.split(".").length !== 2) {
    throw badArguments(`wrong target version format, expected "X.Y", got ${goQuoteText(text)}`);
  }
  const version = parseVersion(`${text}.0`);
  if (version === undefined) {
    throw badArguments(`failed to parse target version: ${goQuoteText(text)} is none`);
  }
  if (compareMinors(version, parseVersion("3.5.0")!) < 0) {
    throw badArguments(`target version ${goQuoteText(text)} not supported. Minimal "3.5"`);
  }
}

const { KeyValue } = mvccpb;

interface V2Migration {
  readonly dataDir: string;
  /** Leaves out keys that will expire. */
  readonly leavesOutTtls: boolean;
}

/** Pages of the key space in memory while it is checked. */
const pageCacheBytesMax = 1 << 20;

/**
 * Copies the keys of the v2 store of a stopped member to its key space, with their indexes as revisions, as `etcdctl
 * migrate` of 3.4 does. The copy is atomic. Returns the number of keys.
 * @throws {Error} in one line
 */
export async function migrateV2Keys({ dataDir, leavesOutTtls }: V2Migration, tools: MemberTools): Promise<number> {
  const { store, upstreamStore } = memberPaths(dataDir);
  if (!(await exists(store))) {
    throw new Error(
      (await exists(upstreamStore))
        ? `${dataDir} holds a member of upstream etcd: take it over first, with etcdutl import`
        : `${dataDir} holds no member of this etcd: there is no ${store}`,
    );
  }
  const lock = await takeDataDir(dataDir, tools);
  try {
    const backend = await openLevelBackend({ path: store, disk: tools.disk });
    try {
      await rejectKeys(backend, dataDir, tools);
      const v2 = await loadV2Store({ backend, nowNs: () => unixNs(tools.clock) });
      const keys = keysOf(v2).filter(({ expires }) => !(expires && leavesOutTtls));
      // The saved key index does not include the migrated keys.
      await rm(join(store, "key-index"), { force: true });
      write(keys, backend);
      await backend.commit({ sync: true });
      return keys.length;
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
    `Cannot migrate ${dataDir}: it has v3 keys already (revision ${currentRevision}); copy the v2 keys with a script, or migrate into an empty member`,
  );
}

/** Revisions without a key count as compacted. */
function write(keys: readonly V2Key[], backend: Backend): void {
  const last = keys.at(-1);
  if (last === undefined) return;
  const compacted = revisionKey(last.modifiedIndex);
  for (const name of ["scheduledCompactRev", "finishedCompactRev"]) {
    backend.put("meta", Buffer.from(name), compacted);
  }
  const importer = createPairImporter({ backend, meta: () => compacted });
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

/** As in upstream etcd's bucket `key`: the revision and its part, 8 bytes each, and an underscore in between. */
function revisionKey(revision: number): Buffer {
  const key = Buffer.alloc(17);
  key.writeBigUInt64BE(BigInt(revision));
  key.write("_", 8);
  return key;
}
