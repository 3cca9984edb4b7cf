import type { TurnWeight } from "../../platform/base/index.ts";
import type { HttpRequest } from "./http-handler.ts";

/**
 * Requests are scheduled as heavy while their connection holds more memory than this, because a single HTTP/2
 * connection can start thousands of requests in one turn.
 */
const lightConnectionBytes = 256 * 1024;

const essentialPaths = /^\/(health|livez|readyz|cluster)\b|\/lease\/keepalive$/;

/** The order in which members and proxies serve requests: health checks and lease renewals first. */
export function chooseTurnWeight(
  { path, memory: { account } }: Pick<HttpRequest, "path" | "memory">,
  ordinary: TurnWeight,
): TurnWeight {
  if (account.bytes - account.idleBytes > lightConnectionBytes) return "heavy";
  return essentialPaths.test(path) ? "essential" : ordinary;
}
