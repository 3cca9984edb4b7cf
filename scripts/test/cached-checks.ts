// Runs the checks of the full tier whose inputs have no recorded pass. See docs/internals/testing/full-tier.md.
import { join } from "node:path";
import type { CommitRecords } from "./commit-records.ts";
import { hashMachine, hashParts, listTestInputs } from "./inputs.ts";
import type { ProgressOptions } from "./progress.ts";
import { type FileResult, runFile } from "./run-file.ts";
import { type FileRunner, runAndReport } from "./run-files.ts";
import { type Attempt, addTestNames, createFindings, type Findings, StepRecords } from "./step-records.ts";
import { buildForTests } from "./test-build.ts";
import { needsBuild } from "./weight.ts";
import { Workspaces } from "./workspaces.ts";

interface CacheOptions extends ProgressOptions {
  readonly root: string;
  readonly commit: Pick<CommitRecords, "label" | "isKept" | "isUnchanged">;
  /** Whether earlier passes count. Results are recorded either way. */
  readonly usesCache: boolean;
}

interface Check {
  readonly name: string;
  /** Undefined if its inputs have no name, so that its result is not kept. */
  readonly key: string | undefined;
}

interface FileStep {
  readonly name: string;
  /** Added to the environment of the tests. */
  readonly env?: NodeJS.ProcessEnv;
  readonly findings: Findings;
}

interface ScriptCheck {
  readonly name: string;
  /** Selects the files that it needs besides the base. */
  readonly inputs: RegExp;
  /** Describes any other input. It is called again after the run, which may have created that input. */
  describeOthers(): unknown;
  run(workspace: string, env: NodeJS.ProcessEnv): Promise<boolean>;
}

/** Test files in another tree, which start the programs of the base. */
export interface OtherSuite {
  readonly files: readonly string[];
  /** Describes what a file's result depends on besides the base. */
  describe(file: string): unknown;
  judge(result: FileResult): FileResult;
}

interface OtherSuiteStep extends FileStep {
  /** Creates the directory `tree`. `base` is a copy of the base, with its dependencies. */
  prepare(tree: string, base: string): OtherSuite;
}

export class CachedChecks implements Disposable {
  readonly #options: CacheOptions;
  readonly #results: StepRecords;
  #opened: Workspaces | undefined;

  constructor(options: CacheOptions) {
    this.#options = options;
    this.#results = new StepRecords(join(options.root, "dist/checks/by-inputs"));
  }

  get #workspaces(): Workspaces {
    this.#opened ??= new Workspaces(this.#options.root);
    return this.#opened;
  }

  runFiles(files: readonly string[], { name, env = {}, findings }: FileStep): Promise<boolean> {
    const { root, commit } = this.#options;
    const workspaces = this.#workspaces;
    const machine = hashMachine({ ...process.env, ...env });
    const checks = files.map((file) => {
      const inputs = listTestInputs(workspaces.tree, file);
      const readsTree = inputs.includes("tree");
      const key = hashParts(file, machine, workspaces.hash(inputs), readsTree && commit.label);
      return { name: file, key: readsTree && !commit.isKept ? undefined : key, inputs, readsTree };
    });
    const due = new Map(checks.filter((check) => !this.#reuse(check, findings)).map((check) => [check.name, check]));
    const testEnv = { ...this.#prepareEnvironment([...due.keys()]), ...env };
    const run: FileRunner = async (file, worker) => {
      const check = due.get(file)!;
      const runIn = (cwd: string) => runFile(file, { cwd, env: testEnv });
      const result = await (check.readsTree ? runIn(root) : workspaces.use(`${worker}`, check.inputs, runIn));
      if (!check.readsTree || commit.isUnchanged()) this.#record(check, result, findings);
      return result;
    };
    return runAndReport([...due.keys()], run, { ...this.#options, name, tests: findings.tests });
  }

  runOtherSuite({ name, env = {}, findings, prepare }: OtherSuiteStep): Promise<boolean> {
    const workspaces = this.#workspaces;
    const [tree, base] = [join(workspaces.directory, name), workspaces.open("build")];
    const { files, describe, judge } = prepare(tree, base);
    const known = hashParts(name, hashMachine({ ...process.env, ...env }), workspaces.hash([]));
    const findCheck = (file: string): Check => ({ name: file, key: hashParts(known, file, describe(file)) });
    const due = files.filter((file) => !this.#reuse(findCheck(file), findings));
    const testEnv = { ...this.#prepareEnvironment([]), ...env, APPLIANCE_TEST_BUILD: buildForTests(base) };
    const run: FileRunner = async (file) => {
      const result = judge(await runFile(file, { cwd: tree, env: testEnv }));
      this.#record(findCheck(file), result, findings);
      return result;
    };
    return runAndReport(due, run, { ...this.#options, tree, name, tests: findings.tests });
  }

  /** Builds the programs from the base, if the files may need them. */
  #prepareEnvironment(files: readonly string[]): NodeJS.ProcessEnv {
    const workspaces = this.#workspaces;
    return {
      ...process.env,
      ...workspaces.env,
      ...(needsBuild(workspaces.tree, files) && { APPLIANCE_TEST_BUILD: buildForTests(workspaces.open("build")) }),
      TEST_COMPILE_CACHE: join(workspaces.directory, "bytecode"),
    };
  }

  async runScript({ name, inputs: pattern, describeOthers, run }: ScriptCheck, findings: Findings): Promise<boolean> {
    const workspaces = this.#workspaces;
    const inputs = workspaces.others.filter((path) => pattern.test(path));
    const known = hashParts(name, hashMachine(process.env), workspaces.hash(inputs));
    const describe = (): Check => ({ name, key: hashParts(known, describeOthers()) });
    if (this.#reuse(describe(), findings)) return true;
    const startMs = performance.now();
    const isPassed = await workspaces.use(name, inputs, (path) => run(path, { ...process.env, ...workspaces.env }));
    const seconds = (performance.now() - startMs) / 1_000;
    this.#record(describe(), { isPassed, seconds, tests: createFindings().tests }, findings);
    return isPassed;
  }

  /** Returns whether the last attempt with these inputs has passed, and then adds it to the findings. */
  #reuse(check: Check, findings: Findings): boolean {
    const last = check.key === undefined ? undefined : this.#results.read(check.key).at(-1);
    if (!this.#options.usesCache || last?.isPassed !== true) return false;
    findings.cached[last.commit!] ??= [];
    findings.cached[last.commit!]!.push(check.name);
    addTestNames(findings.tests, last.tests);
    this.#noteFlaky(check, findings);
    return true;
  }

  #record(check: Check, { isPassed, seconds, tests }: Attempt, findings: Findings): void {
    if (check.key === undefined) return;
    this.#results.add(check.key, { isPassed, seconds, tests, commit: this.#options.commit.label });
    if (isPassed) this.#noteFlaky(check, findings);
  }

  #noteFlaky({ name, key }: Check, findings: Findings): void {
    if (this.#results.read(key!).some(({ isPassed }) => !isPassed)) findings.flaky.push(name);
  }

  [Symbol.dispose](): void {
    this.#opened?.[Symbol.dispose]();
  }
}
