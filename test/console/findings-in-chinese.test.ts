import assert from "node:assert/strict";
import { test } from "node:test";
import { type DoctorParams, doctorCatalog, finding } from "../../src/admin/doctor/catalog.ts";
import { findingInChinese } from "../../src/console/page/texts/chinese-findings.ts";
import { formatterFor } from "../../src/console/page/texts/formatter.ts";

const format = formatterFor("zh");

/** A value for every parameter of every code. */
const params = {
  ...Object.fromEntries(
    "reason path setting memberId version endpoint date file unit status takenAt"
      .split(" ")
      .map((name) => [name, `<${name}>`]),
  ),
  ...Object.fromEntries(
    "sizeBytes quotaBytes freeBytes p99Ms limitMs open limit ageHours voters tolerated quorum skipped members daysLeft"
      .split(" ")
      .map((name, n) => [name, 101 + 10 * n]),
  ),
  message: "服务器的错误",
  aheadMs: -4_200,
  lagSeconds: 77,
  revision: 88,
  budgetBytes: 99,
  clients: ["<client>"],
  clientBytes: [66],
  ...Object.fromEntries(
    "member detail remedy peer value peerValue running installed holder address machine machineId"
      .split(" ")
      .map((name) => [name, `<${name}>`]),
  ),
  usedPercent: 95,
  fsyncMs: 400,
  waitPercent: 70,
  repairs: 2,
  certificates: 3,
  urls: ["<url>"],
  listed: ["<listed>"],
  peers: ["<peer>"],
  unchecked: ["<unchecked>"],
  peerUrls: ["<peerUrl>"],
  silent: ["<member>"],
  versions: ["<older>", "<newer>"],
  clusters: [{ id: "<id>", endpoints: ["<endpoint>"] }],
};

/** Parameters that select a text. */
const variants: Record<string, object[]> = {
  "proxy-no-members": [undefined, "expired", "rejected", "unreachable"].map((reason) => ({ reason })),
  "role-differs": [{ actual: "member" }, { actual: "proxy" }],
  "certificate-rejected": ["serverAuth", "clientAuth", "host", "chain", "malformed"].map((reason) => ({ reason })),
  "renewal-blocked": ["no-ca", "other-ca", "revoked", "failing", "unreplaceable"].map((reason) => ({ reason })),
};
const cases = (Object.keys(doctorCatalog) as (keyof DoctorParams)[]).flatMap((code) =>
  (variants[code] ?? [{}]).map((variant) => ({ code, variant })),
);

const valuesIn = (text = "") => (text.match(/<\w+>|\d+(\.\d+)?/g) ?? []).sort();

test("every finding of doctor is translated, with the same values and a remedy if it has one", () => {
  for (const { code, variant } of cases) {
    const english = finding(code, "cluster", { ...params, ...variant } as never);
    const chinese = findingInChinese(JSON.parse(JSON.stringify(english)), format);
    assert.equal(chinese.about, "集群");
    assert.equal("remedy" in chinese, "remedy" in english, code);
    for (const field of ["text", "remedy"] as const) {
      if (english[field] === undefined) continue;
      assert.match(chinese[field]!, /\p{Script=Han}/u, code);
      assert.doesNotMatch(`${english[field]} ${chinese[field]}`, /undefined|NaN/, code);
      assert.deepEqual(valuesIn(chinese[field]), valuesIn(english[field]), code);
    }
  }
});

test("a finding with an unknown code or none keeps its English text", () => {
  const plain = { severity: "note", about: "m1", text: "from another release", remedy: "upgrade" } as const;
  for (const other of [plain, { ...plain, code: "new-code", params: {} }, { ...plain, code: "constructor" }]) {
    assert.deepEqual(findingInChinese(other, format), other);
  }
});
