// Whether a file in a directory of backups can be relied on. It is cheap enough to be polled.
import { join } from "node:path";
import { type Backup, readDoubt } from "./backup-directory.ts";
import { findDamage } from "./find-damage.ts";

/** Why a file is not a verified backup. */
export interface Doubt {
  /** `unconfirmed`: no majority has confirmed its hash. `foreign`: another tool has made it. */
  readonly kind: "damaged" | "unconfirmed" | "foreign";
  readonly reason: string;
}

/**
 * Returns undefined for a backup that was verified when it was made, and is still complete.
 * @param file - only a name, unless `etcdctl backup` has made it
 * @throws the system's error
 */
export async function findDoubt(directory: string, file: Backup | string): Promise<Doubt | undefined> {
  const isForeign = typeof file === "string";
  // A copy of a member's database has no checksum, and can be restored too.
  const damage = await findDamage(join(directory, isForeign ? file : file.name), { hasChecksum: !isForeign });
  if (damage !== undefined) return { kind: "damaged", reason: damage };
  if (isForeign) return { kind: "foreign", reason: "etcdctl backup did not make it, so it has had no test restore" };
  const reason = await readDoubt(directory, file);
  return reason === undefined ? undefined : { kind: "unconfirmed", reason };
}
