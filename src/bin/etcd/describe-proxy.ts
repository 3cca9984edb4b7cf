import { hostname } from "node:os";
import { applianceVersion, formatProxyField } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import type { Metrics } from "../../platform/host/index.ts";

/** What the proxy tells the members about itself. Of several certificates, it reports the one that expires first. */
export function describeProxy({ name }: Settings, metrics: Metrics): string {
  const series = [...metrics.etcd.etcd_server_certificate_expiry_timestamp_seconds.series()];
  const ends = series
    .filter(({ values }) => !values[0]!.includes("-crl-"))
    .map(({ child }) => Math.round(child.value * 1_000));
  return formatProxyField({
    name: name === "default" ? hostname() : name,
    version: applianceVersion,
    certificateEndMs: ends.length === 0 ? undefined : Math.min(...ends),
  });
}
