import { AsyncLocalStorage } from "node:async_hooks";
import type { Captured } from "../../../src/admin/capture.ts";
import { onDurableChange } from "../../../src/admin/durable-changes.ts";
import { type System, type WatchClient, withSystem } from "../../../src/admin/system.ts";
import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { ClientError, type ClientOptions, Status } from "../../../src/client/light/index.ts";
import type { CliIo } from "../../../src/platform/cli/index.ts";
import type { Process } from "../proxies/world.ts";
import { findServer, openClient, toUrl } from "./client.ts";
import { type Files, readFiles, restoreFiles } from "./files.ts";
import type { Host } from "./host.ts";
import { getPage } from "./pages.ts";
import { runServiceCommand } from "./service.ts";
import type { Site } from "./site.ts";

/** A request that changes the cluster. */
export interface Change {
  readonly method: string;
  readonly request: { readonly id?: bigint; readonly targetId?: bigint; readonly peerUrls?: readonly string[] };
  /** The machine that gets it. */
  readonly server: Host | undefined;
}

/** How a command meets its operator, and its faults. */
export interface CommandHooks {
  printed(line: string): void;
  /** Called at the prompt, which is confirmed when this resolves. */
  confirm(): Promise<void>;
  /** Runs a shell command. @returns whether it succeeded */
  runShell(text: string): Promise<boolean>;
  /** Runs the operator's --ssh-command. */
  runSsh(text: string, input: string | undefined): Promise<Captured>;
  /** Called before a change is sent. The result is called if the cluster has accepted it. */
  sends(change: Change): () => void;
  /** Called before, during and after each effect. @returns whether the command is killed there */
  reaches(point: string): boolean;
  losesResponse(isChange: boolean): boolean;
}

export interface Outcome {
  readonly exit: number | "killed";
  readonly lines: readonly string[];
}

const changingMethods = /^(Member(Add|Remove|Update|Promote)|MoveLeader|Downgrade|Txn)$/;
const commands = new AsyncLocalStorage<Command>();

onDurableChange((change) => commands.getStore()?.reach(`after: ${change}`));

/**
 * One run of the real `etcdctl` on a simulated machine. Virtual time stops while it works on its real files, and goes
 * on while it waits for anything else.
 */
export class Command {
  readonly #site: Site;
  readonly #host: Host;
  readonly #hooks: CommandHooks;
  readonly #process: Process;
  readonly #lines: string[] = [];
  /** Rejects each operation for which the command waits. */
  readonly #waits = new Set<(error: Error) => void>();
  #release: (() => void) | undefined;
  #filesAtKill: Files | undefined;
  #hasExited = false;
  #transactions = 0;

  constructor(site: Site, host: Host, hooks: CommandHooks) {
    [this.#site, this.#host, this.#hooks] = [site, host, hooks];
    this.#process = site.startProcess();
  }

  async run(args: readonly string[]): Promise<Outcome> {
    const [site, host] = [this.#site, this.#host];
    site.trace.add(site.mask(`${host.name}$ etcdctl ${args.join(" ")}`));
    this.#release = site.loop.hold();
    await host.publishData();
    const exit = await commands
      .run(this, () => withSystem(this.#createSystem(), () => runEtcdctl(args, this.#createIo())))
      .catch((error: unknown) => {
        if (this.#isKilled) return 1;
        // Time must go on, so that the run ends and reports the error.
        this.#release?.();
        throw error;
      });
    this.#hasExited = true;
    // The code of a killed command runs on until it has released its locks. What it has written since is undone.
    if (this.#filesAtKill !== undefined) restoreFiles(host.directory, this.#filesAtKill);
    this.#process.incarnation.end();
    this.#release?.();
    return { exit: this.#isKilled ? "killed" : exit, lines: this.#lines };
  }

  reach(point: string): void {
    const masked = this.#site.mask(point);
    if (this.#isKilled || this.#hasExited || !this.#hooks.reaches(masked)) return;
    this.#site.trace.add(`${this.#host.name}: killed ${masked}`);
    this.#filesAtKill = readFiles(this.#host.directory);
    this.#process.incarnation.end();
    this.#release ??= this.#site.loop.hold();
    for (const reject of this.#waits) reject(new Error("killed"));
  }

  get #isKilled(): boolean {
    return this.#filesAtKill !== undefined;
  }

  #wait<T>(work: () => Promise<T>): Promise<T> {
    if (this.#isKilled || this.#hasExited) return Promise.reject(new Error("killed"));
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    this.#waits.add(reject);
    this.#release?.();
    this.#release = undefined;
    work().then(resolve, reject);
    return promise.finally(() => {
      this.#waits.delete(reject);
      if (this.#waits.size === 0 && !this.#hasExited) this.#release ??= this.#site.loop.hold();
    });
  }

  /** An effect that has begun goes on if the command is killed. */
  #effect<T>(what: string, work: () => Promise<T>): Promise<T> {
    this.reach(`before: ${what}`);
    return this.#wait(() => {
      const { random, loop } = this.#site;
      const timer = loop.after(random.below(15), () => this.reach(`during: ${what}`));
      return work().finally(() => timer.cancel());
    });
  }

  #createSystem(): System {
    const { clock, incarnation } = this.#process;
    return {
      monotonicMs: () => clock.monotonicMs(),
      sleep: (delayMs, signal) =>
        this.#wait(
          () =>
            new Promise((resolve, reject) => {
              signal?.throwIfAborted();
              signal?.addEventListener("abort", () => reject(signal.reason));
              incarnation.sleep(delayMs).then(resolve, reject);
            }),
        ),
      openWatchClient: async (options) => this.#openClient(options),
      openClient: (options) => this.#openClient(options),
      httpGet: (options, { path }) =>
        this.#wait(async () => {
          await incarnation.sleep(1 + this.#site.random.below(3));
          return getPage(this.#site, options, path);
        }),
      runChild: async (words) => {
        const text = words.at(-1)!;
        const isDone = await this.#effect(text, () => this.#hooks.runShell(text));
        return isDone ? { kind: "succeeded" } : { kind: "failed", exitCode: 1, text: "exit status 1" };
      },
      capture: (program, args, { input } = {}) => {
        if (program === "/bin/sh") {
          const call = () => this.#hooks.runSsh(args[1]!, input);
          return /--dry-run|--check-config/.test(args[1]!) ? this.#wait(call) : this.#effect(args[1]!, call);
        }
        const run = () => runServiceCommand(this.#host, [program, ...args]);
        return /^(stop|start)$/.test(args[0]!) ? this.#effect(`${program} ${args[0]}`, run) : this.#wait(run);
      },
      checkConf: async () => ({ startable: true, findings: [] }),
    };
  }

  #openClient(options: ClientOptions): WatchClient {
    const caller = openClient(this.#site, this.#process, options);
    const wait = <T>(work: () => Promise<T>) => this.#wait(work);
    return {
      requestProgress: () => caller.requestProgress(),
      async *watch(watched) {
        const responses = caller.watch(watched);
        try {
          for (let next = await wait(() => responses.next()); !next.done; next = await wait(() => responses.next()))
            yield next.value;
        } finally {
          void responses.return(undefined).catch(() => {});
        }
      },
      endpoints: caller.endpoints,
      authenticate: (callOptions) => this.#wait(() => caller.authenticate(callOptions)),
      close: () => caller.close(),
      unary: (method, request, callOptions) => {
        const [endpoint, isChange] = [options.endpoints[0]!, changingMethods.test(method.name)];
        const change = { method: method.name, request, server: findServer(this.#site, toUrl(endpoint, options)) };
        const call = async () => {
          const accepted = isChange ? this.#hooks.sends(change as Change) : undefined;
          const response = await caller.unary(method, request, callOptions);
          accepted?.();
          if (!this.#hooks.losesResponse(isChange)) return response;
          this.#site.trace.add(`the response to ${method.name} is lost`);
          throw new ClientError({ code: Status.unavailable, message: "error reading from server: EOF", endpoint });
        };
        if (!isChange) return this.#wait(call);
        // The content of a transaction differs between attempts, so it cannot name a point.
        if (method.name === "Txn") return this.#effect(`Txn ${++this.#transactions}`, call);
        const what = JSON.stringify(request, (_, value) => (typeof value === "bigint" ? `${value}` : value));
        return this.#effect(`${method.name} ${what}`, call);
      },
    };
  }

  #createIo(): CliIo {
    const [site, host] = [this.#site, this.#host];
    const write = (text: Buffer | string): void => {
      for (const line of text.toString().replace(/\n$/, "").split("\n")) {
        // Notes about long waits follow the real clock.
        if (this.#isKilled || /^ +waiting for |^Continue\?/.test(line)) continue;
        this.#lines.push(line);
        site.trace.add(site.mask(`${host.name}| ${line}`));
        this.#hooks.printed(line);
        if (line.startsWith("[")) this.reach(`before: ${line.replace(/^\S+ /, "")}`);
      }
    };
    const output = { isTerminal: false, columns: 80, write };
    const refuse = () => Promise.reject(new Error("the operator only confirms plans"));
    const readLine = () => this.#wait(() => this.#hooks.confirm().then(() => "yes"));
    return {
      env: { ETCDCTL_FILE: host.at("etcd.conf"), XDG_STATE_HOME: host.at("state") },
      stdin: { isTerminal: true, readLine, readAll: refuse, readSecret: refuse },
      ...{ stdout: output, stderr: output },
      nowMs: () => this.#process.clock.monotonicMs(),
      date: () => new Date(this.#process.clock.wallMs()),
      interrupted: () => new Promise(() => {}),
    };
  }
}
