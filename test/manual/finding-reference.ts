// The page docs/reference/findings.md, with the codes, severities and remedies of the catalogs, and the alert rules.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { parse } from "yaml";
import { doctorCatalog } from "../../src/admin/doctor/catalog.ts";
import { certificateExpiryCatalog, type FindingCatalog } from "../../src/platform/base/index.ts";
import { checkConfigCatalog } from "../../src/server/check-config/catalog.ts";
import {
  certificateMeanings,
  certificateParams,
  checkConfigMeanings,
  doctorMeanings,
  type Row,
} from "./finding-meanings.ts";

interface AlertRule {
  readonly alert: string;
  readonly expr: string;
  readonly annotations: { readonly description: string };
}

type Meanings = Readonly<Record<string, string | Row>>;

const rulesFile = new URL("../../packaging/prometheus/etcd-alerts.yml", import.meta.url);
const rules: readonly AlertRule[] = parse(readFileSync(rulesFile, "utf8")).groups.flatMap(
  (group: { rules: AlertRule[] }) => group.rules,
);

/** A parameter that is not given stands for itself: `memberId` becomes MEMBER_ID. A list passes for any type. */
function describe(catalog: FindingCatalog, code: string, given: object = {}) {
  const placeholder = (name: string) => [name.replace(/[A-Z]/g, "_$&").toUpperCase()];
  const params = new Proxy(given, {
    get: (_, name: string) => (name in given || name === "holder" ? Reflect.get(given, name) : placeholder(name)),
  });
  return catalog[code]!(params as never);
}

function listRows(catalog: FindingCatalog, meanings: Meanings): (Row & { readonly code: string })[] {
  const isListed = (code: string): boolean => code in meanings || code in certificateMeanings;
  for (const code of Object.keys(catalog)) assert.ok(isListed(code), `finding-meanings.ts lacks ${code}`);
  return Object.entries(meanings)
    .map(([code, row]) => ({ code, ...(typeof row === "string" ? { meaning: row } : row) }))
    .sort((a, b) => (a.code < b.code ? -1 : 1));
}

function listAlerts({ code, alerts = [] }: Row & { readonly code: string }): string[] {
  for (const name of alerts)
    assert.ok(
      rules.some(({ alert }) => alert === name),
      `there is no alert ${name}`,
    );
  const selectsCode = (expr: string): boolean => /\bcode=~?"(.*?)"/.exec(expr)?.[1]?.split("|").includes(code) ?? false;
  return rules.filter(({ alert, expr }) => alerts.includes(alert) || selectsCode(expr)).map(({ alert }) => alert);
}

const asSentence = (text: string): string => `${text[0]!.toUpperCase()}${text.slice(1).replaceAll("<", "&lt;")}.`;
const asCode = (name: string): string => `\`${name}\``;

function formatTable(titles: readonly string[], rows: readonly (readonly string[])[]): string {
  const formatRow = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;
  return [formatRow(titles), `|${"---|".repeat(titles.length)}`, ...rows.map(formatRow)].join("\n");
}

function formatMeanings(catalog: FindingCatalog, meanings: Meanings): string {
  const rows = listRows(catalog, meanings);
  return formatTable(
    ["Code", "Severity", "Meaning"],
    rows.map(({ code, meaning }) => [asCode(code), describe(catalog, code).severity, meaning]),
  );
}

function formatRemedies(catalog: FindingCatalog, meanings: Meanings): string {
  const rows = listRows(catalog, meanings).map((row) => {
    const { code, meaning, cases = { "": {} }, see } = row;
    const variants = Object.entries(cases).map(([label, params]) => ({ label, ...describe(catalog, code, params) }));
    const remedies = variants.flatMap((one) =>
      "remedy" in one ? asSentence(one.label === "" ? one.remedy : `${one.label}: ${one.remedy}`) : [],
    );
    const remedy = [...remedies, ...(see === undefined ? [] : [`See ${see}.`])].join("<br>");
    return [[code, ...listAlerts(row)].map(asCode).join("<br>"), variants[0]!.severity, meaning, remedy];
  });
  return formatTable(["Code and alerts", "Severity", "Meaning", "Remedy"], rows);
}

function formatOtherAlerts(): string {
  const listed = listRows(doctorCatalog, { ...doctorMeanings, ...certificateMeanings }).flatMap(listAlerts);
  const others = rules.filter(({ alert }) => !listed.includes(alert));
  return formatTable(
    ["Alert", "Advice"],
    others.map(({ alert, annotations }) => [asCode(alert), annotations.description]),
  );
}

export function formatFindingReference(): string {
  return `# Findings and alerts

<!-- Generated from the catalogs of findings; do not edit. To regenerate:
REWRITE_DOCS=1 npm test -- test/manual/monitoring-reference.quick.test.ts -->

\`etcdctl doctor\` and \`etcd --check-config\` report these findings. The status line, the
[alerts](../guide/monitor.md#set-up-prometheus) and the [console](../how-to/console.md) show the same faults as doctor.

\`etcdctl doctor -w json\` prints an array of findings. \`etcd --check-config=json\` prints one object with
\`startable\` and \`findings\`. A finding has the fields \`severity\`, \`about\`, \`text\`, \`code\` and \`params\`, and
a \`remedy\` unless it is \`fine\`. If \`about\` is a member's endpoint, \`member\` has its name.

Match on \`code\` and \`params\`, which are stable; the wording may change. The column "Meaning" shows the names in
\`params\` as code.

## etcdctl doctor

Run a remedy on the machine that doctor names, with \`etcd@NAME\` for an instance of the unit.

- \`--cluster\` makes each member read all its data for a comparison, which with authentication needs the role \`root\`.
- Doctor also checks this machine's settings and backups. With \`--endpoints\`, or for an instance, name the settings
  with \`--file\`. To examine a proxy, run doctor on its machine, or with the proxy as the endpoint.
- The checks of disks, CPU and open files need \`/metrics\` on the client port. A p99 covers the time since the start.

${formatRemedies(doctorCatalog, doctorMeanings)}

A member reports \`setting-differs\` if most reachable members do not share its value. The compared settings are the
quota, the heartbeat interval, the election timeout, automatic compaction, and the limits on request size, transaction
operations and learners. Members of upstream etcd take part only with their clocks.

## Certificates, in both commands

${certificateParams}

${formatRemedies(certificateExpiryCatalog, certificateMeanings)}

## Alerts without a finding

${formatOtherAlerts()}

## etcd --check-config

${formatMeanings(checkConfigCatalog, checkConfigMeanings)}
`;
}
