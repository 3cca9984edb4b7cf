// Runs the session of a page: with its own member, and a proxy for each program so that its connections can be cut.
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { CuttingProxy } from "../../src/client/core/testing/cutting-proxy.ts";
import { ClusterMember } from "../support/cluster/member.ts";
import { ownCommand } from "../support/own-command.ts";
import { Job } from "./job.ts";
import type { Step } from "./transcript.ts";

/** Leases take 10 s to expire, and pings 15 s to find a dead connection. The rest is for busy machines. */
const lineWithinMs = 90_000;

/** After SIGTERM, the JVM always exits with 143. SIGKILL is in the pages. */
const gracefulExits: ReadonlySet<number | string> = new Set([0, 143, "SIGKILL"]);

/** The command that runs an example program in one language. */
export type Launcher = (program: string, args: readonly string[]) => readonly string[];

export class Session {
  readonly member: ClusterMember;
  readonly #t: TestContext;
  /** Programs get them in turn, so that those of two languages work together. */
  readonly #launchers: readonly Launcher[];
  /** %1, %2, ... */
  readonly #background: { readonly job: Job; readonly line: CuttingProxy }[] = [];
  readonly #jobs: Job[] = [];
  #wake = (): void => {};

  private constructor(t: TestContext, member: ClusterMember, launchers: readonly Launcher[]) {
    this.#t = t;
    this.member = member;
    this.#launchers = launchers;
  }

  static async start(t: TestContext, launchers: readonly Launcher[]): Promise<Session> {
    const member = await ClusterMember.create({ kind: "appliance", name: "m1" });
    const session = new Session(t, member, launchers);
    t.after(async () => {
      for (const job of session.#jobs) job.kill("SIGKILL");
      await Promise.all(session.#jobs.map(({ exited }) => exited));
      await member.dispose();
    });
    member.start(["--initial-cluster", member.initialEntry]);
    await member.ready();
    return session;
  }

  async run(steps: readonly Step[]): Promise<void> {
    for (const { action, lines } of steps) {
      await this.#act(action);
      for (const line of lines) await this.#expect(line, action);
      // Every job is checked, so that each discards its repeated lines.
      const [talkative] = this.#jobs.filter((job) => job.hasMoreThanShown());
      assert.ok(!talkative, `after ${action}, the page does not have:\n${talkative?.report}`);
    }
    for (const { job } of this.#background) {
      const exit = await job.exited;
      assert.ok(gracefulExits.has(exit), `a program exited with ${exit}:\n${job.report}`);
    }
  }

  async #act(action: string): Promise<void> {
    const [, what = "", number = "1"] = /^([^%]*)(?:%(\d))?/.exec(action)!;
    const { job, line } = this.#background[Number(number) - 1] ?? {};
    switch (what.trim()) {
      case "# The network of":
        line!.refuses = action.endsWith("fails.");
        if (line!.refuses) line!.cut();
        return;
      case "# A firewall drops the connections of":
        return line!.stall();
      case "# etcd restarts.":
        await this.member.kill();
        this.member.start();
        return this.member.ready();
      case "$ kill -9":
        return job!.kill("SIGKILL");
      case "$ kill":
        job!.kill("SIGTERM");
        return;
      default:
        return this.#launch(action);
    }
  }

  async #launch(command: string): Promise<void> {
    const [, program, ...args] = command.split(" ");
    if (program === "etcdctl") {
      const job = this.#spawn([...ownCommand("etcdctl"), ...args], { ETCDCTL_ENDPOINTS: this.member.endpoint });
      assert.equal(await job.exited, 0, job.report);
      return;
    }
    assert.equal(args.pop(), "&", `${command}: expected etcdctl, kill, or a program in the background`);
    const line = await CuttingProxy.start(this.#t, this.member.endpoint);
    const launcher = this.#launchers[this.#background.length % this.#launchers.length]!;
    const job = this.#spawn(launcher(program!, args), { ETCD_ENDPOINTS: line.endpoint });
    this.#background.push({ job, line });
  }

  #spawn(command: readonly string[], env: NodeJS.ProcessEnv): Job {
    const job = new Job(command, { env: { ...process.env, ...env }, onLine: () => this.#wake() });
    this.#jobs.push(job);
    return job;
  }

  async #expect(line: string, action: string): Promise<void> {
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      this.#wake();
    }, lineWithinMs);
    while (!this.#jobs.some((job) => job.take(line))) {
      const reports = this.#jobs.map(({ report }) => report).join("\n---\n");
      assert.ok(!isLate, `after ${action}, nobody printed ${JSON.stringify(line)}:\n${reports}`);
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    clearTimeout(timer);
  }
}
