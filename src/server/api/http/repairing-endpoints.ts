import type { DataCondition } from "../../../platform/base/index.ts";
import { type AccessRules, type HttpEndpoints, jsonResponse, withAccessRules } from "../../../wire/http/index.ts";
import { integrityPath, metricsContentType } from "./client-endpoints.ts";

interface RepairingSource {
  condition(): DataCondition;
  metrics(): Promise<string>;
}

/**
 * The endpoints of a member whose start is delayed by a repair. `/livez` succeeds, so that a liveness probe does not
 * restart the member during the repair.
 */
export function repairingEndpoints(source: RepairingSource, rules: AccessRules): HttpEndpoints {
  const handle: HttpEndpoints["handle"] = async ({ path }) => {
    if (path === integrityPath) return jsonResponse(200, source.condition());
    if (path === "/livez") return { status: 200, headers: {}, body: "ok\n" };
    if (path !== "/metrics") return jsonResponse(503, { health: "false", reason: "REPAIR" });
    return { status: 200, headers: { "Content-Type": metricsContentType }, body: await source.metrics() };
  };
  return { browsers: rules, handle: withAccessRules(rules, handle), acceptsWebsocket: () => false };
}
