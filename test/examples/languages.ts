// Builds the example programs of each language, once.
import { join } from "node:path";
import type { TestContext } from "node:test";
import { buildGo } from "../support/build-go.ts";
import { runCommand } from "../support/command.ts";
import { skipOutsideCi } from "../support/skip.ts";
import type { Launcher } from "./session.ts";

const directory = join(import.meta.dirname, "../../examples");

/** The first build downloads and compiles the client libraries. */
const buildWithinMs = 600_000;

export interface Language {
  readonly name: string;
  /** Commands that must succeed; otherwise the language is missing on this machine. */
  readonly needs: readonly (readonly string[])[];
  build(scratch: string): Promise<Launcher>;
}

/** For programs that run for seconds, which are not worth much compilation. */
const quickJava = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"];

/** @throws {Error} With the command's messages, if it fails */
async function run(...[program, ...args]: string[]): Promise<string> {
  const options = { timeoutMs: buildWithinMs, env: { MAVEN_OPTS: quickJava.join(" ") } };
  const { exit, stdout, stderr } = await runCommand(program!, args, options);
  if (exit === 0) return stdout;
  throw new Error(`${program} ${args.join(" ")} exited with ${exit}:\n${stdout}${stderr}`);
}

const go: Language = {
  name: "Go",
  needs: [["go", "version"]],
  async build(scratch) {
    await buildGo(directory, `${scratch}/`);
    return (program, args) => [join(scratch, program), ...args];
  },
};

const python: Language = {
  name: "Python",
  needs: [["python3", "-c", "import ensurepip"]],
  async build(scratch) {
    const own = join(scratch, "bin/python");
    await run("python3", "-m", "venv", scratch);
    const requirements = join(directory, "requirements.txt");
    await run(own, "-m", "pip", "install", "--quiet", "--no-deps", "--requirement", requirements);
    return (program, args) => ["env", "-C", directory, own, "-m", `${program}.main`, ...args];
  },
};

const java: Language = {
  name: "Java",
  needs: [
    ["javac", "-version"],
    ["mvn", "--version"],
  ],
  async build() {
    await run("mvn", "-f", join(directory, "pom.xml"), "--quiet", "--batch-mode", "compile");
    const target = join(directory, "target");
    const path = `${target}/classes:${target}/lib/*`;
    return (program, args) => ["java", ...quickJava, "-cp", path, `${program}.Main`, ...args];
  },
};

const typeScript: Language = {
  name: "TypeScript",
  needs: [],
  build() {
    const node = [process.execPath, "--conditions=etcd-appliance-source"];
    return Promise.resolve((program, args) => [...node, join(directory, program, "main.ts"), ...args]);
  },
};

/** Each works together with the next one. */
export const languages: readonly Language[] = [go, python, java, typeScript];

/** @returns undefined after marking the test as skipped, because the language is missing on this machine */
export async function prepare(
  t: TestContext,
  { name, needs, build }: Language,
  scratch: string,
): Promise<Launcher | undefined> {
  for (const [program, ...args] of needs) {
    const { exit } = await runCommand(program!, args, { timeoutMs: buildWithinMs });
    if (exit === 0) continue;
    skipOutsideCi(t, `${name} is missing: ${program} ${args.join(" ")} exited with ${exit}`);
    return undefined;
  }
  return build(scratch);
}
