// npm run soak -- [--minutes 120] [--pods 10000] [--rate 1]
//
// The data is in $TMPDIR, which needs about 10 GiB. Exit 1 after a failure, which leaves the servers' logs there.
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { buildForTests } from "../../scripts/test/test-build.ts";

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "120" },
    pods: { type: "string", default: "10000" },
    rate: { type: "string", default: "1" },
  },
});

function parseNumber(flag: keyof typeof values): number {
  if (Number(values[flag]) > 0) return Number(values[flag]);
  throw new Error(`Cannot use --${flag} ${values[flag]}; expected a positive number`);
}

const options = { minutes: parseNumber("minutes"), pods: Math.ceil(parseNumber("pods")), rate: parseNumber("rate") };
// The helpers read this variable when they are loaded.
process.env.APPLIANCE_TEST_BUILD ??= buildForTests(join(import.meta.dirname, "../.."));
const [{ Site }, { soak }] = await Promise.all([import("../lifecycle/site.ts"), import("./soak.ts")]);
const ends: (() => unknown)[] = [];
const site = await Site.create({ after: (end) => ends.push(end) }, { parent: tmpdir() });
const interrupted = new Promise((_, reject) => {
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => reject(new Error("interrupted")));
});
await Promise.race([soak(site, options), interrupted]).catch((error: unknown) => {
  const logs = mkdtempSync(join(tmpdir(), "etcd-soak-logs-"));
  for (const { name, log } of [...site.members, site.proxy]) writeFileSync(join(logs, name), log.text);
  console.error(error, `\nThe logs are in ${logs}`);
  process.exitCode = 1;
});
for (const end of ends) await end();
process.exit();
