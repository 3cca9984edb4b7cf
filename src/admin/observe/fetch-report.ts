import type { ClientOptions } from "../../client/light/index.ts";
import { type ConditionReport, conditionsPath, formatHexId } from "../../platform/base/index.ts";
import { fetchPage } from "../fetch-page.ts";

interface ReportRequest {
  readonly id: bigint;
  readonly url: string | undefined;
  readonly timeoutMs: number;
}

/** Returns undefined if the member does not respond or runs upstream etcd, or if another server has its address. */
export async function fetchMemberReport(
  clientOptions: ClientOptions,
  { id, url, timeoutMs }: ReportRequest,
): Promise<Extract<ConditionReport, { role: "member" }> | undefined> {
  if (url === undefined) return undefined;
  try {
    const { text } = await fetchPage({ ...clientOptions, endpoints: [url] }, { path: conditionsPath, timeoutMs });
    const report = JSON.parse(text) as ConditionReport;
    return report.role === "member" && report.memberId === formatHexId(id) ? report : undefined;
  } catch {
    return undefined;
  }
}
