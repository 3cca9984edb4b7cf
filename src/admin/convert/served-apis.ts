// Versions of upstream differ in the settings that they ignore, and in their defaults. So the running member is asked
// which optional APIs it serves, and the conversion opens no other.

import { describeSource, type RunResolution } from "../../platform/config/index.ts";
import { AdminError } from "../error.ts";

const optionalApis = [
  { name: "enableV2", variable: "ETCD_ENABLE_V2", title: "the v2 API", path: "/v2/keys" },
  { name: "enablePprof", variable: "ETCD_ENABLE_PPROF", title: "profiles", path: "/debug/pprof/" },
  { name: "enableGrpcGateway", variable: "ETCD_ENABLE_GRPC_GATEWAY", title: "the JSON gateway", path: "/v3/kv/range" },
] as const;

/**
 * @param fetchStatus - sends a GET request to the running member
 * @returns the lines of a drop-in that turn off what only the appliance's defaults would serve
 * @throws {AdminError} if a setting enables what the member does not serve
 */
export async function planClosedApis(
  { settings, provenance }: RunResolution,
  fetchStatus: (path: string) => Promise<number>,
): Promise<string[]> {
  const lines: string[] = [];
  for (const { name, variable, title, path } of optionalApis) {
    if (!settings[name] || (await fetchStatus(path)) !== 404) continue;
    const { flag, source } = provenance[name];
    if (source.kind !== "default") {
      const text = `--${flag} (${describeSource(source)}) would open ${title}, which the running etcd does not serve`;
      throw new AdminError(`nothing was changed, as ${text}: remove that setting`);
    }
    lines.push(`Environment=${variable}=false`);
  }
  return lines;
}

/** A member that is down cannot be asked. @returns notes for the plan */
export function describeOpenApis({ settings, provenance }: RunResolution): string[] {
  const open = optionalApis.filter(({ name }) => settings[name]);
  const list = open.map(({ name, title }) => `${title} (--${provenance[name].flag})`).join(", ");
  return open.length === 0 ? [] : [`upstream is down, and may not have served what the appliance serves: ${list}`];
}
