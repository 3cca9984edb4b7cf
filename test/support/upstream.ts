// Upstream programs that tests compare with. Where one is missing its tests are reported as skipped, by name; in CI
// they fail instead, because there .ci/run installs or requires all of them.
//
// ETCD_UPSTREAM names another etcd than Debian's, with etcdctl beside it, as `npm run upstream`
// builds them.
import { type ChildProcess, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { TestContext } from "node:test";
import { freeAddress } from "./addresses.ts";
import { EtcdProcess, loneMemberFlags } from "./etcd-process.ts";
import { getText } from "./get-text.ts";
import { skipOutsideCi } from "./skip.ts";

interface UpstreamProgram {
  /** With a probe, it may be a name in PATH. */
  readonly path: string;
  /** How to get it. */
  readonly remedy: string;
  /** A command that succeeds only where the program is complete. */
  readonly probe?: readonly string[];
}

export const upstreamEtcd = process.env.ETCD_UPSTREAM ?? "/usr/bin/etcd";
export const upstreamEtcdctl = join(dirname(upstreamEtcd), "etcdctl");
const etcdutl = join(dirname(upstreamEtcd), "etcdutl");
/** The tool that inspects and restores snapshot files: etcdctl until 3.5, and with 3.6 etcdutl only. */
export const upstreamSnapshotTool = existsSync(etcdutl) ? etcdutl : upstreamEtcdctl;

const programs = {
  etcd: { path: upstreamEtcd, remedy: "apt-get install etcd-server" },
  etcdctl: { path: upstreamEtcdctl, remedy: "apt-get install etcd-client" },
  /** Debian installs python3-etcd3 for its own interpreter only. */
  "python3-etcd3": { path: "/usr/bin/python3", remedy: "apt-get install python3-etcd3", probe: ["-c", "import etcd3"] },
  python3: { path: "python3", remedy: "install Python 3.15", probe: ["--version"] },
  "python3-venv": { path: "python3", remedy: "install Python 3.15", probe: ["-c", "import ensurepip"] },
  openssl: { path: "openssl", remedy: "apt-get install openssl", probe: ["version"] },
  curl: { path: "curl", remedy: "apt-get install curl", probe: ["--version"] },
  go: { path: "go", remedy: "install Go 1.27 from https://go.dev/dl", probe: ["version"] },
  h2load: { path: "/usr/bin/h2load", remedy: "apt-get install nghttp2-client" },
} as const satisfies Record<string, UpstreamProgram>;

export type UpstreamName = keyof typeof programs;

const probed = new Map<UpstreamName, boolean>();

function isInstalled(name: UpstreamName): boolean {
  const known = probed.get(name);
  if (known !== undefined) return known;
  const program: UpstreamProgram = programs[name];
  const works =
    program.probe === undefined ? existsSync(program.path) : spawnSync(program.path, program.probe).status === 0;
  probed.set(name, works);
  return works;
}

/**
 * The program's path; undefined after marking the test as skipped, when the caller returns:
 *
 *     const etcd = requireUpstream(t, "etcd");
 *     if (etcd === undefined) return;
 *
 * @throws {Error} If it is missing and CI is set.
 */
export function requireUpstream(t: TestContext, name: UpstreamName): string | undefined {
  const { path, remedy } = programs[name];
  if (isInstalled(name)) return path;
  skipOutsideCi(t, `${name} is missing (${path}): ${remedy}`);
  return undefined;
}

/** Debian's version, assumed if no upstream etcd is installed. */
const debianVersion = "3.4.23";
let versionKnown: string | undefined;

/** `3.5.35`: the version that upstream etcd reports. */
export function upstreamVersion(): string {
  if (versionKnown === undefined) {
    const { stdout } = spawnSync(upstreamEtcd, ["--version"], { encoding: "utf8" });
    versionKnown = /^etcd Version: (3\.\d+\.\d+)/.exec(stdout ?? "")?.[1] ?? debianVersion;
  }
  return versionKnown;
}

/** The `5` of 3.5.35: for features that a version added or removed. */
export function upstreamMinor(): number {
  return Number(upstreamVersion().split(".")[1]);
}

/** The flags with which `etcdutl` writes a data directory for upstream etcd. From 3.5 on, it needs none. */
export function targetVersionFlags(): string[] {
  return upstreamMinor() < 5 ? ["--target-version", `3.${upstreamMinor()}`] : [];
}

interface MinorRange {
  readonly min?: number;
  readonly max?: number;
}

/**
 * Whether upstream etcd is installed with a minor version in this range. If not, the test is marked as skipped and the
 * caller returns. Another version is no failure in CI: `npm run mixed-versions` runs the same files with each.
 */
export function requireUpstreamMinor(t: TestContext, { min = 0, max = Number.POSITIVE_INFINITY }: MinorRange): boolean {
  if (requireUpstream(t, "etcd") === undefined) return false;
  const minor = upstreamMinor();
  if (min <= minor && minor <= max) return true;
  const needed = minor < min ? `3.${min} or later` : `3.${max} or earlier`;
  t.skip(`needs upstream etcd ${needed}, not ${upstreamVersion()}: set ETCD_UPSTREAM`);
  return false;
}

export interface UpstreamEtcd {
  readonly child: ChildProcess;
  readonly clientUrl: string;
  readonly peerUrl: string;
  readonly dataDir: string;
}

/**
 * Starts a one-member upstream etcd in a fresh directory and waits until it is healthy. It is stopped after the test.
 * Call `requireUpstream(t, "etcd")` first.
 */
export async function startUpstreamEtcd(t: TestContext, extraArgs: readonly string[] = []): Promise<UpstreamEtcd> {
  const dataDir = await mkdtemp(join(tmpdir(), "official-etcd-"));
  const [client, peer] = [await freeAddress(), await freeAddress()];
  const [clientUrl, peerUrl] = [`http://${client}`, `http://${peer}`];
  const flags = ["--data-dir", dataDir, ...loneMemberFlags(client, peer, { client, peer })];
  const server = new EtcdProcess([upstreamEtcd, ...flags, ...extraArgs]);
  t.after(async () => {
    await server.kill();
    await rm(dataDir, { recursive: true, force: true });
  });
  await server.waitUntilReady(async () => (await getText(`${clientUrl}/health`))?.status === 200);
  return { child: server.child, clientUrl, peerUrl, dataDir };
}
