// Upstream's robustness tests, compiled unchanged from their Go module and run on the appliance's programs.
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buildRobustnessSuite, buildUpstream } from "../../scripts/upstream/build-upstream.ts";
import { shellQuote } from "../../src/platform/base/index.ts";
import { ownCommand } from "../support/own-command.ts";
import { parseResult, type RunResult } from "./parse-result.ts";

const suiteVersion = "3.7.4";
/** The suite puts one or two members of this release into 40 % of its exploratory clusters of three. */
const mixedVersion = "3.6.18";

const traffics = ["EtcdHighTraffic", "EtcdTrafficDeleteLeases", "KubernetesHighTraffic", "KubernetesLowTraffic"];
const explore = (size: number) => traffics.map((name) => `TestRobustnessExploratory/${name}/ClusterOfSize${size}`);
/** The other regression tests need Go failpoints. */
const regressions = [13766, 15220, 15271, 20221].map((issue) => `TestRobustnessRegression/Issue${issue}`);

/** A single member has only one fault, the kill, so clusters of three get more runs. */
export const scenarios: readonly string[] = [
  ...explore(3),
  ...explore(1),
  ...explore(3),
  ...regressions,
  ...explore(3),
];

/** These faults start upstream on the appliance's data directory, which needs `etcdutl export` first. */
const skipped = "Exploratory///MemberDowngrade";
/**
 * The suite's blackhole blocks only connections to a member. Once these time out, the member responds over its own, so
 * it falls behind only if the leader has 512 unacknowledged appends before that. The default of 5 s is often too short.
 */
const readTimeout = "ETCD_RAFT_READ_TIMEOUT=40s";
/** How often a scenario is started if the suite picks one of them. */
const drawsMax = 10;

/**
 * Runs one scenario, for which the suite picks the settings and the fault at random.
 * @param mutant - The name of one of test/sim/mutants.
 * @returns also the directory with the log and the suite's report, which exists only after a failure
 */
export async function runScenario(scenario: string, mutant?: string): Promise<RunResult & { directory: string }> {
  for (let draws = 1; ; draws++) {
    const result = await runOnce(scenario, mutant);
    if (result.verdict !== "skipped" || draws === drawsMax) return result;
  }
}

async function runOnce(scenario: string, mutant: string | undefined): ReturnType<typeof runScenario> {
  const suite = buildRobustnessSuite(suiteVersion);
  const upstream = join(buildUpstream(mixedVersion), "etcd");
  const directory = mkdtempSync(join(tmpdir(), "etcd-robustness-"));
  const bin = join(directory, "bin");
  writeLaunchers(bin, mutant);
  const flags = [`-test.run=${scenario}`, `-test.skip=${skipped}`, "-test.v", "-test.timeout=10m"];
  const paths = [`-bin-dir=${bin}`, `-bin-last-release=${upstream}`, `-cert-dir=${join(suite, "fixtures")}`];
  // The suite uses fixed ports. The PID namespace ends its members even if it panics.
  const namespaces = ["--map-root-user", "--net", "--pid", "--mount-proc", "--kill-child"];
  const command = [process.execPath, join(import.meta.dirname, "isolated.ts"), join(suite, "robustness")];
  const env = { ...process.env, RESULTS_DIR: directory, TMPDIR: directory, EXPECT_DEBUG: "true" };
  const [isSuccess, log] = await new Promise<[boolean, string]>((resolve) => {
    const options = { cwd: directory, env, maxBuffer: 2 ** 28 };
    execFile("unshare", [...namespaces, ...command, ...flags, ...paths], options, (error, stdout, stderr) =>
      resolve([error === null, stdout + stderr + (error?.message ?? "")]),
    );
  });
  const result = parseResult(log, { isSuccess, upstream });
  if (result.verdict === "failed") writeFileSync(join(directory, "log"), log);
  else rmSync(directory, { recursive: true });
  return { ...result, directory };
}

/** The suite passes hardly any variables to its members, so the scripts have all that is needed. */
function writeLaunchers(bin: string, mutant: string | undefined): void {
  const root = join(import.meta.dirname, "../..");
  const loader = `--import=${join(root, "test/sim/mutants/load-mutant.ts")}`;
  const mutated = ["/usr/bin/env", `MUTANT=${mutant}`, process.execPath, loader, join(root, "src/bin/etcd.ts")];
  mkdirSync(bin);
  for (const name of ["etcd", "etcdctl", "etcdutl"] as const) {
    const words = name === "etcd" && mutant !== undefined ? mutated : ownCommand(name);
    writeFileSync(join(bin, name), `#!/bin/sh\nexport ${readTimeout}\nexec ${words.map(shellQuote).join(" ")} "$@"\n`, {
      mode: 0o755,
    });
  }
}
