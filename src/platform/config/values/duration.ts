import { formatGoDuration, parseGoDuration } from "../../base/index.ts";
import { type Kind, ValueError } from "./kind.ts";

/** A duration in milliseconds. Upstream etcd starts with negative ones, which are treated as 0 here. */
export const durationMs: Kind<number> = {
  name: "duration",
  allowed: "a duration that is not negative, such as 300ms, 5s or 1h30m",
  yamlNumberUnit: "ns",
  parse(text) {
    const parsed = parseGoDuration(text);
    if ("reason" in parsed) throw new ValueError(parsed.reason);
    return Math.max(parsed.ms, 0);
  },
  format: formatGoDuration,
};
