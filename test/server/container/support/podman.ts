// Podman, with storage of its own, so that a test finds no images and leaves none.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { type CommandResult, runCommand } from "../../../support/command.ts";
import type { Host } from "../../../support/hosts.ts";

export const missingPodman = existsSync("/usr/bin/podman")
  ? undefined
  : "podman is missing: apt-get install podman runc";

/** Podman raises the limits as far as root may; root of a container on the test's machine may not. */
const limits = ["--ulimit=nofile=4096:4096", "--ulimit=nproc=4096:4096"];

export interface PodmanSpec {
  readonly name: string;
  readonly image: string;
  readonly host: Host;
  readonly env: Readonly<Record<string, string>>;
  /** As in a Compose file: a volume's name and a path. */
  readonly volumes: readonly string[];
  /** Names of all containers, as Podman's own DNS server knows them. */
  readonly names: readonly { readonly name: string; readonly host: Host }[];
}

export class Podman {
  readonly #options: readonly string[];

  constructor(directory: string) {
    this.#options = [
      "--root",
      join(directory, "storage"),
      "--runroot",
      join(directory, "run"),
      "--tmpdir",
      join(directory, "tmp"),
      // crun refuses machines with both versions of cgroups.
      "--storage-driver=vfs",
      "--runtime=runc",
      "--cgroup-manager=cgroupfs",
      "--events-backend=none",
    ];
  }

  /** @throws {Error} with its stderr */
  async run(...args: readonly string[]): Promise<string> {
    const { exit, stdout, stderr } = await this.try(...args);
    if (exit !== 0) throw new Error(`podman ${args.join(" ")}: ${stderr}`);
    return stdout.trim();
  }

  try(...args: readonly string[]): Promise<CommandResult> {
    return runCommand("podman", [...this.#options, ...args], { timeoutMs: 60_000 });
  }

  async start({ name, image, host, env, volumes, names }: PodmanSpec): Promise<void> {
    await this.run(
      "run",
      "--detach",
      "--read-only",
      "--name",
      name,
      ...limits,
      "--network",
      `ns:/run/netns/${host.namespace}`,
      ...names.flatMap(({ name, host }) => ["--add-host", `${name}:${host.address}`]),
      ...Object.entries(env).flatMap(([variable, value]) => ["--env", `${variable}=${value}`]),
      ...volumes.flatMap((volume) => ["--volume", volume]),
      image,
    );
  }
}
