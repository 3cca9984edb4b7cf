import type { TurnWeight } from "../../platform/base/index.ts";
import type { HttpRequest } from "./http-handler.ts";

/** One HTTP/2 connection can begin thousands of requests in its own turn. It is heavy while it holds more than this. */
const lightConnectionBytes = 256 * 1024;

const essentialPaths = /^\/(health|livez|readyz)\b|\/lease\/keepalive$/;

/** The order in which members and proxies serve requests: health checks and lease renewals first. */
export function chooseTurnWeight(
  { path, memory: { account } }: Pick<HttpRequest, "path" | "memory">,
  ordinary: TurnWeight,
): TurnWeight {
  if (account.bytes - account.idleBytes > lightConnectionBytes) return "heavy";
  return essentialPaths.test(path) ? "essential" : ordinary;
}
