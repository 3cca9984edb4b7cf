// Reads the bucket `auth` of a snapshot. For its format, see store/auth/auth-store.ts.
import { openStoreFile } from "./store-file.ts";

export interface AuthState {
  readonly isEnabled: boolean;
  /** Increases with every change of users or roles, but not when authentication is enabled. */
  readonly revision: number;
}

/** Reads only a few pages, and does not verify the checksum. @throws {Error} */
export async function readSnapshotAuth(path: string): Promise<AuthState> {
  const file = await openStoreFile(path);
  try {
    const state = { isEnabled: false, revision: 1 };
    if (!(await file.bolt.bucketNames()).includes("auth")) return state;
    for await (const pairs of file.bolt.pairs("auth")) {
      for (const { key, value } of pairs) {
        const name = key.toString("latin1");
        if (name === "authEnabled") state.isEnabled = value[0] === 1;
        if (name === "authRevision") state.revision = Math.max(1, Number(value.readBigUInt64BE()));
      }
    }
    return state;
  } finally {
    await file.close();
  }
}
