// Writes the peers file, whose format is in store/datadir/layout/peers-file.ts. The first member of a grown cluster may
// still list only itself in its settings. After losing its data it would otherwise bootstrap an empty cluster, and its
// clients would see no keys.
import { readFile, rm } from "node:fs/promises";
import { afterAbout, type Clock, type Logger, SharedRuns } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { replaceFile } from "../../platform/host/index.ts";
import { formatMembersLine, peersFilePath } from "../../store/datadir/layout/index.ts";
import type { Member } from "../core/index.ts";
import type { BootstrapDeps } from "../join/index.ts";

type FileSettings = Pick<Settings, "dataDir" | "initialClusterToken">;

const intervalMs = 1_000;
const tokenPrefix = "# initial-cluster-token ";

function formatTokenLine(token: string): string {
  return tokenPrefix + JSON.stringify(token);
}

/**
 * Keeps the peers file current while the member runs.
 * @returns a function that saves the latest changes, for a member that is about to stop
 */
export function maintainPeersFile(
  { dataDir, initialClusterToken }: FileSettings,
  {
    member,
    clock,
    logger,
  }: { readonly member: Pick<Member, "id" | "members">; readonly clock: Clock; readonly logger: Logger },
): () => Promise<void> {
  const path = peersFilePath(dataDir);
  let kept: string | undefined;
  const keep = async (): Promise<void> => {
    const members = await member.members.list({ linearizable: false });
    const urls = members.filter(({ id }) => id !== member.id).flatMap(({ peerUrls }) => peerUrls);
    const lines = [formatTokenLine(initialClusterToken), formatMembersLine(members), ...urls];
    const text = urls.length === 0 ? "" : `${lines.join("\n")}\n`;
    if (text === kept) return;
    if (text === "") await rm(path, { force: true });
    else await replaceFile(path, text, { mode: 0o600 });
    kept = text;
  };
  const reportedCauses = new Set<number>();
  const writes = new SharedRuns<string, void>();
  const save = (): Promise<void> =>
    writes.run(path, keep).catch((error: unknown) => {
      // Only the system's errors concern the file. A stopping member cannot list the others.
      const { errno } = error as NodeJS.ErrnoException;
      if (errno === undefined || reportedCauses.has(errno)) return;
      reportedCauses.add(errno);
      logger.warn(
        "cannot save the peer URLs of the other members; if this member loses its data, it may start a second cluster",
        {
          path,
          error: String(error),
          remedy: "make the parent of the data directory writable, or use a subdirectory as --data-dir",
        },
      );
    });
  const again = (): void => {
    void save();
    afterAbout(clock, intervalMs, again);
  };
  again();
  return save;
}

/** Reads what this member knew about its cluster before it lost its data. A missing file is treated as empty. */
export async function readPeersFile({
  dataDir,
  initialClusterToken,
}: FileSettings): Promise<Pick<BootstrapDeps, "knownPeerUrls" | "isTokenChanged">> {
  const lines = (await readFile(peersFilePath(dataDir), "utf8").catch(() => "")).split("\n");
  const tokenLine = lines.find((line) => line.startsWith(tokenPrefix));
  return {
    knownPeerUrls: lines.filter((line) => URL.canParse(line)),
    isTokenChanged: tokenLine === undefined ? undefined : tokenLine !== formatTokenLine(initialClusterToken),
  };
}
