// The `etcdctl` of release 1.3, for the simulator. Its source is taken from the history, and only its calls to the
// clock, the network and child processes are redirected.
// @reads tree
import { execFileSync } from "node:child_process";
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Program } from "./command.ts";

const commit = "288deb66";
const root = join(import.meta.dirname, "../../..");

const redirections = [
  ["new LightClient(", "system().openClient("],
  ["httpGet(endpoints[0]!, request)", "system().httpGet(options, request)"],
  ["performance.now()", "system().monotonicMs()"],
  [/await pause\((?=pollIntervalMs)/g, "await system().sleep("],
  [" runChild([", " system().runChild(["],
  ["await checkConf(", "await system().checkConf("],
] as const;

/** The simulator and the commands must share these modules. */
const shared = ["src/client/light/index.ts", "src/admin/durable-changes.ts"];

export async function loadRelease(): Promise<Program> {
  // Below the repository, the source finds the dependencies.
  mkdirSync(join(root, "dist"), { recursive: true });
  const directory = mkdtempSync(join(root, "dist/release-"));
  process.on("exit", () => rmSync(directory, { recursive: true, force: true }));
  const history = { cwd: process.env.APPLIANCE_HISTORY ?? root, maxBuffer: 1 << 30 };
  const input = execFileSync("git", ["archive", commit, "src", "etc", "package.json"], history);
  execFileSync("tar", ["--extract", "--directory", directory], { input });
  const systemImport = `import { system } from ${JSON.stringify(join(root, "src/admin/system.ts"))};\n`;
  for (const path of globSync(join(directory, "src/admin/**/*.ts"))) {
    const source = readFileSync(path, "utf8");
    const redirected = redirections.reduce((text, [from, to]) => text.replaceAll(from, to), source);
    if (redirected !== source) writeFileSync(path, systemImport + redirected);
  }
  for (const path of shared) writeFileSync(join(directory, path), `export * from ${JSON.stringify(join(root, path))};`);
  return (await import(join(directory, "src/bin/etcdctl/index.ts"))).runEtcdctl;
}
