// Creates a member of a restored cluster from the store of another one. The result is what the member would have after
// receiving that store in a snapshot, so the cluster may have elected a leader and accepted writes already.
import { loadMembership } from "../membership/index.ts";
import { readStorePosition } from "../snapshot/index.ts";
import type { MemberTools } from "./data-dir.ts";
import { buildMember, fillAsMemberOwner, fillStore, type LogStart } from "./restore-member.ts";
import { checkHash, checkSameStore, openStoreFile } from "./store-file.ts";

interface MemberClone {
  /** A bbolt file with its checksum. */
  readonly path: string;
  readonly clusterId: bigint;
  /** This member must never have run, or it would forget its votes and the entries that it has acknowledged. */
  readonly memberId: bigint;
  /** The data directory to create. If it already exists, it must be empty. */
  readonly dataDir: string;
  readonly walDir: string;
}

/**
 * @returns the number of live keys
 * @throws {Error} if the file is damaged or I/O fails, after removing the partial result
 */
export async function cloneMember(clone: MemberClone, tools: MemberTools): Promise<number> {
  const { path, clusterId, memberId } = clone;
  const file = await openStoreFile(path);
  let keys = 0;
  const fill = async (store: string): Promise<LogStart> => {
    const place = await readStorePosition(file.bolt);
    let start: LogStart | undefined;
    const from = { file: file.bolt, metadata: place };
    await fillStore(store, from, {
      tools,
      async change(backend) {
        keys = (await checkSameStore(file.bolt, backend, tools)).liveKeys;
        const membership = await loadMembership({ backend });
        if (!membership.members().some(({ id }) => id === memberId)) throw new Error("this member has been removed");
        start = { clusterId, memberId, membership, place };
      },
    });
    return start!;
  };
  try {
    await checkHash(file, false);
    await fillAsMemberOwner(clone, () => buildMember(clone, fill, tools));
    return keys;
  } finally {
    await file.close();
  }
}
