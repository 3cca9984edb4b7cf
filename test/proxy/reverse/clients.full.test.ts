// Goal: the usual client libraries of Go, Java and Rust notice nothing but a pause when members behind a proxy die.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { cacheDirectory } from "../../../scripts/upstream/build-upstream.ts";
import { buildGo } from "../../support/build-go.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { Conversation, runCommand } from "../../support/command.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";
import { ProxyProcess } from "./support/proxy-process.ts";

type Command = readonly [program: string, ...args: string[]];

/** Compilers may have to fetch and compile their libraries first, beside other tests. */
const buildWithinMs = 600_000;

/** Java compiles the program when it starts. */
const startWithinMs = 120_000;

const isThere = (program: string, argument: string): boolean => spawnSync(program, [argument]).status === 0;

/** For programs that run for seconds: compiling for speed would take most of their time. */
const quickJava = "-XX:TieredStopAtLevel=1";

async function run(program: string, ...args: readonly string[]): Promise<void> {
  const options = { timeoutMs: buildWithinMs, env: { MAVEN_OPTS: quickJava } };
  const { exit, stdout, stderr } = await runCommand(program, args, options);
  assert.equal(exit, 0, `${stdout}${stderr}`);
}

const clients: Readonly<Record<string, (t: TestContext) => Promise<Command | undefined>>> = {
  async go(t) {
    if (!isThere("go", "version")) return undefined;
    const program = join(await temporaryDirectory(t), "client");
    const source = join(import.meta.dirname, "../../client/third-party/bad-network");
    await buildGo(source, program);
    return [program, "failures"];
  },
  async java(t) {
    if (!isThere("java", "-version") || !isThere("mvn", "-version")) return undefined;
    const paths = join(await temporaryDirectory(t), "classpath");
    // The examples use the same library.
    const project = join(import.meta.dirname, "../../../examples/pom.xml");
    const goal = ["dependency:build-classpath", `-Dmdep.outputFile=${paths}`];
    await run("mvn", "--quiet", "--batch-mode", "--file", project, ...goal);
    const options = `${paths}.options`;
    await writeFile(options, `${quickJava} -cp ${await readFile(paths, "utf8")}`);
    return ["java", `@${options}`, join(import.meta.dirname, "clients/Failures.java")];
  },
  async rust() {
    // The library compiles etcd's own .proto files.
    if (!isThere("cargo", "--version") || !isThere("protoc", "--version")) return undefined;
    const manifest = join(import.meta.dirname, "clients/rust/Cargo.toml");
    // What is compiled there is kept for the next run.
    const target = join(cacheDirectory(), "../rust");
    const where = ["--manifest-path", manifest, "--target-dir", target];
    await run("cargo", "build", "--quiet", "--locked", ...where);
    return [join(target, "debug/failures")];
  },
};

test("clients of other languages continue while members behind a proxy are killed", async (t) => {
  const members = [1, 2, 3].map(() => ({ kind: "appliance" }) as const);
  const commands: Command[] = [];
  for (const [name, build] of Object.entries(clients)) {
    const command = await build(t);
    if (command === undefined) t.diagnostic(`without ${name}, which is not installed`);
    else commands.push(command);
  }
  if (commands.length === 0) return t.skip("go, java and rust are not installed");
  await Cluster.with({ members }, async (cluster) => {
    const endpoints = cluster.members.map(({ clientUrl }) => clientUrl).join(",");
    const proxy = await ProxyProcess.start({ args: ["--proxy-endpoints", endpoints, "--proxy-failure-wait=500"] });
    const running = commands.map(([program, ...args]) => new Conversation(program, [...args, proxy.endpoint]));
    try {
      for (const client of running) await client.until(/ready/, startWithinMs);
      for (let kills = 0; kills < 2; kills++) {
        const leader = await cluster.leader();
        await leader.kill();
        await cluster.leader();
        leader.start();
        await cluster.ready();
      }
      for (const client of running) {
        client.say("end\n");
        client.endInput();
      }
      for (const client of running) {
        const { exit, stdout, stderr } = await client.end(60_000);
        assert.equal(exit, 0, stderr);
        const [, writes] = /(\d+) writes/.exec(stdout)!;
        t.diagnostic(`${writes} writes`);
        assert.ok(Number(writes) > 10);
      }
    } finally {
      for (const client of running) client.kill("SIGKILL");
      await proxy.dispose();
    }
  });
});
