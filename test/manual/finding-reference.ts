// The page docs/reference/findings.md, with the codes and severities of the catalogs.
import assert from "node:assert/strict";
import { doctorCatalog } from "../../src/admin/doctor/catalog.ts";
import { certificateExpiryCatalog, type FindingCatalog } from "../../src/platform/base/index.ts";
import { checkConfigCatalog } from "../../src/server/check-config/catalog.ts";
import { certificateMeanings, certificateParams, checkConfigMeanings, doctorMeanings } from "./finding-meanings.ts";

/** A severity does not depend on the parameters. An empty list passes for a list, a number or a text in a message. */
const anyParams = new Proxy({}, { get: (_, name) => (name === "cause" || name === "holder" ? undefined : []) });

function formatTable(catalog: FindingCatalog, meanings: Readonly<Record<string, string>>): string {
  const isListed = (code: string): boolean => code in meanings || code in certificateMeanings;
  for (const code of Object.keys(catalog)) assert.ok(isListed(code), `finding-meanings.ts lacks ${code}`);
  const rows = Object.entries(meanings).map(
    ([code, meaning]) => `| \`${code}\` | ${catalog[code]!(anyParams as never).severity} | ${meaning} |`,
  );
  return ["| Code | Severity | Meaning |", "|---|---|---|", ...rows.sort()].join("\n");
}

export function formatFindingReference(): string {
  return `# Findings of doctor and --check-config

<!-- Generated from the catalogs of findings; do not edit. To regenerate:
REWRITE_DOCS=1 npm test -- test/manual/monitoring-reference.quick.test.ts -->

\`etcdctl doctor -w json\` prints an array of findings. \`etcd --check-config=json\` prints one object with
\`startable\` and \`findings\`. A finding has the fields \`severity\`, \`about\`, \`text\`, \`code\` and \`params\`, and
a \`remedy\` unless it is \`fine\`. If \`about\` is a member's endpoint, \`member\` has its name.

Match on \`code\` and \`params\`, which are stable; the wording may change. The column "Meaning" shows the names in
\`params\` as code. [Diagnose a fault](../how-to/diagnose.md) has alerts and remedies.

## etcdctl doctor

${formatTable(doctorCatalog, doctorMeanings)}

## etcd --check-config

${formatTable(checkConfigCatalog, checkConfigMeanings)}

## Certificates, in both commands

${certificateParams}

${formatTable(certificateExpiryCatalog, certificateMeanings)}
`;
}
