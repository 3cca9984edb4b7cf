// The page docs/reference/metrics.md, on the metrics that are in the inventory of no upstream release.
import { readFileSync } from "node:fs";
import { backupMetrics, recorderMetrics } from "../../src/admin/backup/metrics.ts";
import { Metrics } from "../../src/platform/host/index.ts";
import { inventoryFile, inventoryVersions, parseMetricLines } from "../conformance/inventory/lines.ts";

const upstream = new Set(
  inventoryVersions.flatMap(
    (version) => readFileSync(inventoryFile(version), "utf8").match(/(?<=^metric )\S+/gm) ?? [],
  ),
);

async function formatServerRows(): Promise<string[]> {
  const metrics = new Metrics();
  // A metric with labels is on the page only once it has a series.
  for (const family of Object.values(metrics.etcd)) {
    if ("labelNames" in family) (family.labels as (...values: string[]) => unknown).call(family, ...family.labelNames);
  }
  const { text: page } = await metrics.scrape();
  const helps = new Map(
    [...page.matchAll(/^# HELP (\S+) (.*)$/gm)].map(([, name, help]) => [name, help!.replaceAll("|", "\\|")]),
  );
  return parseMetricLines(page).flatMap((line) => {
    const [, name = "", type, ...labels] = line.split(/[ ,]/);
    if (upstream.has(name)) return [];
    return [`| \`${name}${labels.length === 0 ? "" : `{${labels.join(",")}}`}\` | ${type} | ${helps.get(name)} |`];
  });
}

export async function formatMetricReference(): Promise<string> {
  const serverRows = await formatServerRows();
  const backupRows = Object.entries({ ...backupMetrics, ...recorderMetrics }).map(
    ([name, help]) => `| \`${name}\` | ${help} |`,
  );
  return `# Added metrics

<!-- Generated from the metric tables; do not edit. To regenerate:
REWRITE_DOCS=1 npm test -- test/manual/monitoring-reference.quick.test.ts -->

The appliance has these metrics in addition to [upstream's](compatibility.md#metrics).
[Monitor](../guide/monitor.md#set-up-prometheus) explains how to collect them.

## Members and proxies

| Metric and labels | Type | Meaning |
|---|---|---|
${serverRows.sort().join("\n")}

## Backups

These are gauges with the label \`directory\`, in [files for node_exporter](../guide/monitor.md#set-up-prometheus).

| Metric | Meaning |
|---|---|
${backupRows.join("\n")}
`;
}
