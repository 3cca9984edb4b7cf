// A server process whose standard error is its log: the basis of all launchers in tests.
import { type ChildProcess, spawn } from "node:child_process";
import { accessSync, constants } from "node:fs";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { ServerLog } from "./server-log.ts";

/** A stop takes a moment; a process that hangs is killed. */
const stopWithinMs = 60_000;
const readyWithinMs = 30_000;

/**
 * The URLs that a single member advertises, whatever its ports. IDs depend on the peer URL, so these are always equal
 * (member 8e9e05c52164694d of cluster cdf818194e3a8c32, as on every etcd with default settings). It never dials these
 * URLs.
 */
const usuallyAdvertised = { client: "localhost:2379", peer: "localhost:2380" } as const;

/** `host:port` for clients and for other members. */
export interface Addresses {
  readonly client: string;
  readonly peer: string;
}

/** Flags of a single member, except for its data directory. */
export function loneMemberFlags(
  client: string,
  peer: string,
  advertised: Addresses = usuallyAdvertised,
): readonly string[] {
  return [
    "--listen-client-urls",
    `http://${client}`,
    "--advertise-client-urls",
    `http://${advertised.client}`,
    "--listen-peer-urls",
    `http://${peer}`,
    "--initial-advertise-peer-urls",
    `http://${advertised.peer}`,
    "--initial-cluster",
    `default=http://${advertised.peer}`,
  ];
}

/**
 * `args` with the lowest bcrypt cost, unless they set one. etcdctl gives a login 2 s, which a hash of the
 * default cost can take on a machine that runs other tests.
 */
export function withQuickPasswords(args: readonly string[]): readonly string[] {
  return args.some((arg) => arg.startsWith("--bcrypt-cost")) ? args : ["--bcrypt-cost=4", ...args];
}

function isWritable(path: string): boolean {
  try {
    accessSync(path, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/**
 * In memory if possible, for tests that kill processes and not machines: upstream etcd's fsyncs would take most of
 * their time.
 */
export const fastDataParent = isWritable("/dev/shm") ? "/dev/shm" : tmpdir();

export interface ProcessExit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

interface EtcdProcessOptions {
  readonly env?: NodeJS.ProcessEnv;
  /** Modules that Node loads first may communicate with the test over a channel. */
  readonly hasChannel?: boolean;
  /** The log to continue. @default a new one */
  readonly log?: ServerLog;
}

export class EtcdProcess {
  readonly exited: Promise<ProcessExit>;
  readonly child: ChildProcess;
  readonly log: ServerLog;

  /** Starts the process, which the caller must stop. */
  constructor(
    [program, ...args]: readonly string[],
    { env = process.env, hasChannel = false, log = new ServerLog() }: EtcdProcessOptions = {},
  ) {
    const channel: readonly "ipc"[] = hasChannel ? ["ipc"] : [];
    const child = spawn(program!, args, { env, stdio: ["ignore", "ignore", "pipe", ...channel] });
    this.child = child;
    this.log = log;
    this.exited = new Promise((resolve) => {
      child.once("error", (error) => log.add(`${error.message}\n`));
      child.once("close", (code, signal) => {
        resolve({ code, signal });
        log.add("");
      });
    });
    child.stderr?.setEncoding("utf8").on("data", (text: string) => log.add(text));
  }

  get isRunning(): boolean {
    return this.child.exitCode === null && this.child.signalCode === null;
  }

  /** @throws {Error} With the end of its log, if it exits or is not ready in time. */
  async waitUntilReady(isReady: () => Promise<boolean>, { everyMs = 20 } = {}): Promise<void> {
    const deadline = performance.now() + readyWithinMs;
    while (!(await isReady())) {
      if (!this.isRunning) throw new Error(`The server exited before it was ready:\n${this.log.tail}`);
      if (performance.now() > deadline) throw new Error(`The server is not ready in time:\n${this.log.tail}`);
      await sleep(everyMs);
    }
  }

  /** Kills it, as in a crash. */
  kill(): Promise<ProcessExit> {
    this.child.kill("SIGKILL");
    return this.exited;
  }

  /** Stops it as systemd does. @returns undefined if it had to be killed */
  async stop(withinMs = stopWithinMs): Promise<ProcessExit | undefined> {
    this.child.kill("SIGTERM");
    let isLate = false;
    const killTimer = setTimeout(() => {
      isLate = true;
      this.child.kill("SIGKILL");
    }, withinMs);
    const exit = await this.exited;
    clearTimeout(killTimer);
    return isLate ? undefined : exit;
  }
}
