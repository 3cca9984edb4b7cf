// Only the leader compacts. A new member without the cluster's retention would let the history grow while it leads.
import type { MemberSetup } from "../../platform/base/index.ts";
import { type ConnectOptions, withCaller } from "../connection.ts";
import { fetchMemberReport } from "../observe/fetch-report.ts";
import { fetchMembers } from "../observe/members.ts";
import type { PortableSettings } from "./operator-settings.ts";

const requestTimeoutMs = 3_000;

/**
 * Returns the settings of automatic compaction for a joining member.
 * @param chosen - The variables that the operator has set. A mode and a retention only make sense together.
 * @throws {AdminError} if the cluster does not respond
 */
export async function fetchRetention(connect: ConnectOptions, chosen: readonly string[]): Promise<PortableSettings> {
  if (chosen.some((variable) => variable.startsWith("ETCD_AUTO_COMPACTION_"))) return {};
  const { clientOptions, options } = connect;
  const { members } = await withCaller(connect, clientOptions.endpoints, (caller) => fetchMembers(caller, options));
  const reports = await Promise.all(
    members.map(({ id, clientUrls: [url] }) =>
      fetchMemberReport(clientOptions, { id, url, timeoutMs: requestTimeoutMs }),
    ),
  );
  return chooseRetention(reports.flatMap((report) => report?.setup?.autoCompaction ?? []));
}

/** There is none if the members disagree, because compaction cannot be undone. */
export function chooseRetention([first, ...others]: readonly MemberSetup["autoCompaction"][]): PortableSettings {
  if (first === undefined || first.retention === "0") return {};
  if (others.some(({ mode, retention }) => mode !== first.mode || retention !== first.retention)) return {};
  const mode = first.mode === "revision" ? { ETCD_AUTO_COMPACTION_MODE: first.mode } : {};
  return { ...mode, ETCD_AUTO_COMPACTION_RETENTION: first.retention };
}
