// Linux network namespaces, through iproute2.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { createServer } from "node:net";
import type { TestContext } from "node:test";
import { findPython } from "../../python.ts";

const ipProgram = "/usr/sbin/ip";

/** Runs these `ip` commands, in a namespace if one is given. @throws {Error} With its output. */
export function ip(commands: readonly string[], namespace?: string): void {
  const place = namespace === undefined ? [] : ["-netns", namespace];
  const { status, stderr } = spawnSync(ipProgram, [...place, "-batch", "-"], {
    input: commands.join("\n"),
    encoding: "utf8",
  });
  if (status !== 0) throw new Error(`ip: ${stderr.trim()}\n${commands.join("\n")}`);
}

function namespaces(): string[] {
  const { stdout } = spawnSync(ipProgram, ["netns", "list"], { encoding: "utf8" });
  return stdout
    .split("\n")
    .map((line) => line.split(" ")[0]!)
    .filter((name) => name !== "");
}

/** With all of their interfaces. Missing ones are ignored. */
export function deleteNamespaces(names: readonly string[]): void {
  const known = new Set(namespaces());
  const commands = names.filter((name) => known.has(name)).map((name) => `netns delete ${name}`);
  if (commands.length > 0) ip(commands);
}

/** Those with names `<prefix>-<process>-...` whose test process was killed. */
export function deleteLeftovers(prefix: string): void {
  const left = namespaces().filter((name) => {
    const pid = name.startsWith(`${prefix}-`) && /^\d+/.exec(name.slice(prefix.length + 1))?.[0];
    return pid && !existsSync(`/proc/${pid}`);
  });
  deleteNamespaces(left);
}

/** The first three octets of a free /24. 198.18.0.0/15 is reserved for such tests (RFC 2544). */
export function freeSubnet(): string {
  const used = spawnSync(ipProgram, ["-o", "-4", "address"], { encoding: "utf8" }).stdout;
  for (let attempt = 0; attempt < 256; attempt++) {
    const subnet = `198.18.${(process.pid + attempt) & 0xff}`;
    if (!used.includes(`${subnet}.`) && reserve(subnet)) return subnet;
  }
  throw new Error("198.18.0.0/16 is in use; a network of members needs a free /24");
}

/**
 * Two tests may find the same subnet unused. Only one gets the abstract socket of its name, until its process exits.
 */
function reserve(subnet: string): boolean {
  const server = createServer().on("error", () => undefined);
  return server.listen(`\0etcd-test-subnet-${subnet}`).unref().listening;
}

export function inNamespace(namespace: string): readonly string[] {
  return [ipProgram, "netns", "exec", namespace];
}

/**
 * Whether namespaces can be created: needs root, iproute2 and python3. If not, marks the test as skipped.
 *
 * @throws {Error} If not and CI is set.
 */
export function requireNamespaces(t: TestContext): boolean {
  const missing = [ipProgram, findPython()].filter((path) => !existsSync(path));
  if (process.getuid?.() !== 0) missing.unshift("root");
  if (missing.length === 0) return true;
  const reason = `network namespaces need ${missing.join(" and ")}`;
  if (process.env.CI) throw new Error(reason);
  t.skip(reason);
  return false;
}
