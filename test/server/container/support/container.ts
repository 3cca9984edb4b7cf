// Containers of an unpacked image, started with runc and given what Docker would give them.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type CommandResult, runCommand } from "../../../support/command.ts";
import type { Host } from "../../../support/hosts.ts";
import { ServerLog } from "../../../support/server-log.ts";

interface ImageConfig {
  readonly Cmd: readonly string[];
  readonly Env: readonly string[];
  readonly WorkingDir: string;
}

export interface Image {
  readonly root: string;
  readonly config: ImageConfig;
}

export interface ContainerSpec {
  readonly name: string;
  readonly host: Host;
  /** Variables that users set. */
  readonly env: Readonly<Record<string, string>>;
  /** Maps a host directory to a path in the container. */
  readonly volumes: Readonly<Record<string, string>>;
  /** @default that of the image */
  readonly command?: readonly string[];
  /** @default root, as the image says */
  readonly user?: number;
  /** Names of all containers, as Docker's own DNS server knows them. */
  readonly names: readonly { readonly name: string; readonly host: Host }[];
}

/** Those that Docker leaves to root. */
const capabilities = [
  "CHOWN",
  "DAC_OVERRIDE",
  "FSETID",
  "FOWNER",
  "MKNOD",
  "NET_RAW",
  "SETGID",
  "SETUID",
  "SETFCAP",
  "SETPCAP",
  "NET_BIND_SERVICE",
  "SYS_CHROOT",
  "KILL",
  "AUDIT_WRITE",
].map((name) => `CAP_${name}`);

export class Container {
  readonly log = new ServerLog();
  readonly #id: string;
  readonly #state: string;
  readonly #process: ChildProcess;
  readonly #exited: Promise<unknown[]>;

  private constructor(spec: ContainerSpec, { state, bundle }: { state: string; bundle: string }) {
    this.#id = `etcd-test-${process.pid}-${spec.name}`;
    this.#state = state;
    const args = ["--root", state, "run", "--bundle", bundle, this.#id];
    this.#process = spawn("runc", args, { stdio: ["ignore", "pipe", "pipe"] });
    this.#exited = once(this.#process, "exit");
    for (const output of [this.#process.stdout!, this.#process.stderr!]) {
      output.setEncoding("utf8").on("data", (text: string) => this.log.add(text));
    }
  }

  /** Its root file system is read-only. @param work directory for the runtime's files */
  static async start(image: Image, spec: ContainerSpec, work: string): Promise<Container> {
    const bundle = join(work, spec.name);
    await rm(bundle, { recursive: true, force: true });
    await mkdir(bundle, { recursive: true });
    const hosts = join(bundle, "hosts");
    const lines = spec.names.map(({ name, host }) => `${host.address} ${name}\n`);
    await writeFile(hosts, `127.0.0.1 localhost\n${lines.join("")}`);
    await writeFile(join(bundle, "config.json"), JSON.stringify(runtimeConfig(image, spec, hosts)));
    return new Container(spec, { state: join(work, "state"), bundle });
  }

  /** Runs a program in it, as `docker exec` does. */
  exec(command: readonly string[]): Promise<CommandResult> {
    return runCommand("runc", ["--root", this.#state, "exec", this.#id, ...command]);
  }

  /** Sends SIGTERM to process 1, and waits. Returns the exit code. */
  async stop(): Promise<unknown> {
    await runCommand("runc", ["--root", this.#state, "kill", this.#id, "TERM"]);
    return this.exited;
  }

  get exited(): Promise<unknown> {
    return this.#exited.then(([code]) => code);
  }

  /** For the end of a test, in whatever state it is. */
  async remove(): Promise<void> {
    await runCommand("runc", ["--root", this.#state, "delete", "--force", this.#id]);
    await this.#exited;
  }
}

function runtimeConfig({ root, config }: Image, spec: ContainerSpec, hosts: string): object {
  const { user = 0, command = config.Cmd, volumes, host, name } = spec;
  const own = Object.entries(spec.env).map(([variable, value]) => `${variable}=${value}`);
  const allowed = user === 0 ? capabilities : [];
  const bind = (source: string, destination: string, options: readonly string[] = []) => {
    return { destination, source, type: "bind", options: ["rbind", ...options] };
  };
  return {
    ociVersion: "1.0.2",
    process: {
      user: { uid: user, gid: 0 },
      args: command,
      env: [...config.Env, ...own],
      cwd: config.WorkingDir,
      capabilities: { bounding: capabilities, effective: allowed, permitted: allowed },
      noNewPrivileges: true,
    },
    root: { path: root, readonly: true },
    hostname: name,
    mounts: [
      { destination: "/proc", type: "proc", source: "proc" },
      { destination: "/dev", type: "tmpfs", source: "tmpfs", options: ["mode=755"] },
      bind(hosts, "/etc/hosts", ["ro"]),
      ...Object.entries(volumes).map(([source, destination]) => bind(source, destination)),
    ],
    linux: {
      namespaces: [
        ...["pid", "ipc", "uts", "mount"].map((type) => ({ type })),
        { type: "network", path: `/run/netns/${host.namespace}` },
      ],
    },
  };
}
