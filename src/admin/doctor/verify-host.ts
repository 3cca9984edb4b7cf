import {
  type ConditionReport,
  conditionsPath,
  type Finding,
  formatFinding,
  isMismatch,
} from "../../platform/base/index.ts";
import { findAdminAccess } from "../certs/admin-access.ts";
import { AdminError } from "../error.ts";
import { fetchPage } from "../fetch-page.ts";
import { pollUntil } from "../poll.ts";
import { listLocalEndpoints, readLocalHost } from "./examine-host.ts";

/** A proxy that has not found its cluster after this time has a fault that waiting does not fix. */
const proxyWaitMsMax = 30_000;

/**
 * A server that does not respond passes, since a command may leave its start to the operator. The steps that start a
 * server wait for it.
 * @param endpoints - Those of the command. Unless the server is among them, it may belong to another cluster.
 * @throws {AdminError} with doctor's findings
 */
export async function verifyHost(settingsFile: string, endpoints?: readonly string[]): Promise<void> {
  rejectMismatches(await fetchOwnConditions(settingsFile, endpoints).catch(() => []));
}

/** Waits until a member with a leader has responded to this machine's proxy. @throws {AdminError} */
export async function verifyProxy(settingsFile: string, waitMs: number): Promise<void> {
  await pollUntil({
    what: "the proxy to reach its cluster",
    timeoutMs: Math.min(waitMs, proxyWaitMsMax),
    async poll() {
      const conditions = await fetchOwnConditions(settingsFile);
      rejectMismatches(conditions);
      if (conditions.length > 0) throw new Error(`${conditions[0]!.text}; ${conditions[0]!.remedy}`);
      return true;
    },
  });
}

function rejectMismatches(conditions: readonly Finding[]): void {
  const lines = conditions.filter(isMismatch).map(formatFinding);
  if (lines.length > 0)
    throw new AdminError(["no step is left, but this machine is not as intended:", ...lines].join("\n"));
}

async function fetchOwnConditions(settingsFile: string, endpoints?: readonly string[]): Promise<readonly Finding[]> {
  const host = await readLocalHost(settingsFile, {});
  if (host === undefined) return [];
  const { endpoint = listLocalEndpoints(host)[0]!, tls } = (await findAdminAccess(settingsFile, undefined)) ?? {};
  const own = [endpoint, ...listLocalEndpoints(host)];
  if (endpoints?.every((given) => !own.some((url) => url.endsWith(given)))) return [];
  if (tls instanceof Error) throw tls;
  const request = { path: conditionsPath, timeoutMs: 3_000 };
  const { text } = await fetchPage({ endpoints: [endpoint], ...(tls && { tls }) }, request);
  return (JSON.parse(text) as ConditionReport).conditions;
}
