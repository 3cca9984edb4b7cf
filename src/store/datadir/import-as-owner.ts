import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { actAs } from "../../platform/host/index.ts";
import { acquireDataDir, findDataOwner, type MemberTools, rejectLinksIn } from "./data-dir.ts";
import { importInPlace, type MovedMember } from "./import-member.ts";
import { type MemberLocation, memberPaths } from "./layout/index.ts";

export interface ImportedMember {
  readonly moved: MovedMember;
  /** The directories with the original. */
  readonly keptAt: readonly string[];
  /**
   * Whether the original still has every vote and entry that the cluster relies on. A member writes those to its WAL
   * before it tells another one, so this holds as long as the WAL is as it was imported.
   */
  isUnused(): Promise<boolean>;
  /** Deletes the imported data, and uses the original again. @throws {Error} unless the data is unused and unlocked */
  putBack(): Promise<void>;
}

/** Like `importInPlace`, for a tool that may run as root and has not locked the directory. */
export async function importAsOwner({ dataDir, walDir }: MemberLocation, tools: MemberTools): Promise<ImportedMember> {
  const owner = await findDataOwner(dataDir);
  if (owner === undefined) await rejectLinksIn(walDir);
  const locked = <T>(work: () => Promise<T>): Promise<T> =>
    actAs(owner, async () => {
      const lock = await acquireDataDir(dataDir, tools);
      return work().finally(() => lock.release());
    });
  return locked(async () => {
    const { moved, keptAt, putBack } = await importInPlace({ dataDir, walDir, onlyStartable: true }, tools);
    const read = () => hashWalEnd(memberPaths(dataDir, walDir).wal).catch(() => undefined);
    const imported = await read();
    const isSame = async () => imported !== undefined && imported === (await read());
    return {
      moved,
      keptAt,
      isUnused: () => actAs(owner, isSame),
      putBack: () =>
        locked(async () => {
          if (!(await isSame())) throw new Error(`the member in ${dataDir} has taken part in raft since the import`);
          await putBack();
        }),
    };
  });
}

/** Only the last segment is appended to. */
async function hashWalEnd(directory: string): Promise<string> {
  const last = (await readdir(directory))
    .filter((name) => name.endsWith(".wal"))
    .sort()
    .at(-1)!;
  const hash = createHash("sha256").update(last);
  for await (const piece of createReadStream(join(directory, last), { highWaterMark: 1024 ** 2 })) hash.update(piece);
  return hash.digest("hex");
}
