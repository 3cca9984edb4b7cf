import { readFile } from "node:fs/promises";
import { basename, join, resolve } from "node:path";
import { rejectDisabling } from "../../admin/restore/auth-effect.ts";
import { type ClientOptions, LightClient, tlsOfFlags } from "../../client/light/index.ts";
import { leadToSameSockets, lookupHost } from "../../platform/address/index.ts";
import {
  errorMessage,
  escapeControls,
  etcdErrors,
  formatHexId,
  humanBytes,
  raisedAbove,
  shellQuote,
} from "../../platform/base/index.ts";
import {
  badArguments,
  CliError,
  type CliInvocation,
  exitCodes,
  openOutcome,
  ProgressLine,
  readCredentials,
} from "../../platform/cli/index.ts";
import { makeDurableDirectory, writeNewFile } from "../../platform/host/index.ts";
import {
  checkHash,
  exists,
  firstMembers,
  isVacant,
  memberTools,
  openSnapshot,
  parseFirstMembers,
  readSnapshotAccounts,
  restoreAsOwner,
  type StoreStatus,
  statusOf,
  summarizeFile,
  unfinishedPath,
} from "../../store/datadir/index.ts";
import { isOccupied } from "../../store/datadir/layout/index.ts";
import type { ClusterMember } from "../../store/membership/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { asCliError } from "./output.ts";

export async function restoreSnapshot(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  const [path] = args;
  if (path === undefined || args.length > 1) {
    throw badArguments("snapshot restore requires exactly one argument");
  }
  const isBumped = flags.integer("bump-revision") > 0n;
  if (isBumped !== flags.bool("mark-compacted")) {
    const text = "--mark-compacted required if --revision-bump > 0";
    throw badArguments(text);
  }
  await restore(path, invocation).catch(asCliError);
}

async function restore(path: string, invocation: CliInvocation): Promise<void> {
  const { flags, io } = invocation;
  const report = (line: string): void => io.stderr.write(`${line}\n`);
  const name = flags.text("name");
  const first = firstMembers({
    name,
    initialCluster: chooseInitialCluster(flags),
    token: flags.text("initial-cluster-token"),
    advertisePeerUrls: await resolveAdvertised(flags),
  });
  const dataDir = flags.text("data-dir") || `${name}.etcd`;
  const walDir = flags.text("wal-dir");
  if (!(await isVacant(dataDir))) {
    throw new Error(`data-dir ${JSON.stringify(dataDir)} not empty or could not be read`);
  }
  if (walDir !== "" && (await isOccupied(walDir))) {
    // A killed restore may leave its WAL behind, which cannot be distinguished from a member's WAL.
    const isUnfinished = await exists(await unfinishedPath(dataDir));
    const hint = isUnfinished ? "; if it was left by an interrupted restore, remove it" : "";
    throw new Error(`wal-dir ${JSON.stringify(walDir)} exists${hint}`);
  }
  if (walDir !== "" && resolve(walDir) === resolve(dataDir)) {
    throw new Error(
      `wal-dir ${JSON.stringify(walDir)} is the same as data-dir; use a different directory, such as a subdirectory`,
    );
  }
  const file = await openSnapshot(path);
  try {
    if (io.stderr.isTerminal) report("verifying the snapshot");
    await checkHash(file, flags.bool("skip-hash-check"));
    const { revision, totalKeys, totalBytes } = await summarizeFile(file.bolt);
    const bump = flags.integer("bump-revision");
    report(
      `restoring ${basename(path)}: revision ${revision}, ${totalKeys} keys, ${humanBytes(totalBytes)}, written at ${file.writtenAt.toISOString()}; later writes to the cluster are not included`,
    );
    await reportLostRevisions(revision, invocation, report);
    await checkAuth(path, invocation, report);
    const bumpedRevision = bump === 0n ? undefined : checkedRevision(revision + bump);
    const restoring = { file: file.bolt, first, dataDir, walDir, bumpedRevision };
    await new ProgressLine(io).during(() => "restoring", restoreAsOwner(restoring, memberTools(io)));
    for (const { id, name, peerUrls } of first.members) {
      report(`added member ${formatHexId(id)} (${name}) at ${peerUrls.join(", ")}`);
    }
    report(`restored snapshot ${basename(path)}`);
    const members = first.members.map((member) => member.name).join(", ");
    report(`restored ${dataDir}: member ${name} of a new cluster of ${members}`);
  } finally {
    await file.close();
  }
}

/** Without `--initial-cluster`, the cluster consists of this member alone, at its advertised peer URLs. */
function chooseInitialCluster(flags: CliInvocation["flags"]): string {
  if (flags.isGiven("initial-cluster")) return flags.text("initial-cluster");
  const urls = flags.text("initial-advertise-peer-urls").split(",");
  return urls.map((url) => `${flags.text("name")}=${url}`).join(",");
}

/** Returns the member's URLs from the initial cluster if they resolve to the same addresses as the advertised URLs. */
async function resolveAdvertised(flags: CliInvocation["flags"]): Promise<string> {
  const given = flags.text("initial-advertise-peer-urls");
  const own = parseFirstMembers(chooseInitialCluster(flags), "").find(({ name }) => name === flags.text("name"));
  if (own === undefined) return given;
  const isSame = await leadToSameSockets([own.peerUrls, given.split(",")], lookupHost).catch(() => false);
  return isSame ? own.peerUrls.join() : given;
}

function checkedRevision(revision: bigint): number {
  if (revision <= BigInt(Number.MAX_SAFE_INTEGER)) return Number(revision);
  throw new Error(`--bump-revision results in revision ${revision}; the maximum is ${Number.MAX_SAFE_INTEGER}`);
}

export async function planClusterRestore(invocation: CliInvocation): Promise<void> {
  const { args, flags } = invocation;
  const [path] = args;
  if (path === undefined || args.length > 1) {
    throw badArguments("cluster restore requires exactly one argument");
  }
  if (flags.text("initial-cluster") === "") {
    throw new CliError(exitCodes.error, 'required flag(s) "initial-cluster" not set');
  }
  await planCommands(resolve(path), invocation).catch(asCliError);
}

async function planCommands(path: string, invocation: CliInvocation): Promise<void> {
  const { flags, io } = invocation;
  const report = (line: string): void => io.stderr.write(`${line}\n`);
  const isUnchecked = flags.bool("skip-hash-check");
  const status = await readVerifiedStatus(path, isUnchecked);
  const { revision, totalKeys, totalBytes } = status;
  report(`${path}: revision ${revision}, ${totalKeys} keys, ${humanBytes(totalBytes)}`);
  const running = (await reportLostRevisions(revision, invocation, report)) ?? 0n;
  await checkAuth(path, invocation, report);
  const raisedTo = raisedAbove(Math.max(Number(revision), Number(running)));
  report(`the revision will be raised to ${raisedTo}, and all earlier ones count as compacted`);
  // Members whose scripts raise the revision differently must not form one cluster.
  const token = flags.text("initial-cluster-token") || `restored-${status.hash.toString(16)}-${raisedTo}`;
  const initialCluster = flags.text("initial-cluster");
  const members = parseFirstMembers(initialCluster, token);
  const bump = BigInt(raisedTo) - revision;
  const plan = { path, token, initialCluster, isUnchecked, bump, dataDir: flags.text("data-dir") };
  const scripts = members.map((member) => ({ member, lines: buildCommands(member, plan) }));
  const { reporter, isDryRun, finish } = openOutcome(invocation);
  for (const { member, lines } of scripts) {
    reporter.info(`# on the machine of ${member.name} (${member.peerUrls.join(", ")})\n${lines.join("\n")}\n`);
  }
  const dir = flags.text("script-dir");
  const missing = new Map<string, string>();
  for (const { member, lines } of dir === "" ? [] : scripts) {
    const [file, text] = [join(dir, `restore-${member.name}.sh`), `#!/bin/sh\nset -eu\n${lines.join("\n")}\n`];
    if (!(await exists(file))) missing.set(file, text);
    else if ((await readFile(file, "utf8")) === text) report(`${file} is up to date`);
    else throw new Error(`${file} already exists and will not be overwritten`);
  }
  if (missing.size > 0 && !isDryRun) await makeDurableDirectory(dir);
  for (const [file, text] of missing) {
    if (!isDryRun) await writeNewFile(file, text, { mode: 0o755 });
    report(`${isDryRun ? "would write" : "wrote"} ${file}`);
  }
  const listed = scripts.map(({ member: { name, peerUrls }, lines }) => ({ name, peerUrls, script: lines.join("\n") }));
  finish(missing.size > 0, { token, raisedTo, members: listed });
}

async function readVerifiedStatus(path: string, isUnchecked: boolean): Promise<StoreStatus> {
  const file = await openSnapshot(path);
  try {
    await checkHash(file, isUnchecked);
    return await statusOf(file.bolt);
  } finally {
    await file.close();
  }
}

interface Plan {
  readonly path: string;
  readonly token: string;
  readonly initialCluster: string;
  readonly isUnchecked: boolean;
  /** What is added to the snapshot's revision. */
  readonly bump: bigint;
  readonly dataDir: string;
}

function buildCommands(member: ClusterMember, plan: Plan): string[] {
  const shared = [
    "--name",
    member.name,
    "--initial-cluster",
    plan.initialCluster,
    "--initial-cluster-token",
    plan.token,
    "--initial-advertise-peer-urls",
    member.peerUrls.join(","),
    "--data-dir",
    plan.dataDir,
  ];
  const raise = ["--bump-revision", `${plan.bump}`, "--mark-compacted"];
  const unchecked = plan.isUnchecked ? ["--skip-hash-check"] : [];
  return [
    "# stop etcd on this host first; the data directory must be empty, so move the old one away",
    shellLine(["etcdutl", "snapshot", "restore", plan.path, ...shared, ...raise, ...unchecked]),
    "# then start etcd, with its usual listen and client URLs, on all machines",
    `# ${shellLine(["etcd", ...shared])}`,
  ];
}

function shellLine(words: readonly string[]): string {
  return words.map(shellQuote).join(" ");
}

// Queries the running cluster that is being replaced, to report the writes that the snapshot lacks.

/** The timeout of each request is short, because the cluster may no longer exist. */
const requestTimeoutMs = 3_000;

/**
 * Reports and returns the revision of the cluster to be replaced; undefined without `--running-endpoints`.
 * @throws {Error} if none of them responds
 */
async function reportLostRevisions(
  revision: bigint,
  invocation: CliInvocation,
  report: (line: string) => void,
): Promise<bigint | undefined> {
  if (invocation.flags.list("running-endpoints").length === 0) return undefined;
  try {
    const now = await fetchRevision(await clientOptions(invocation));
    const lost = now - revision;
    report(
      lost > 0n
        ? `the running cluster is at revision ${now}: the ${lost} revisions written since the snapshot will be lost`
        : `the running cluster is at revision ${now}: nothing was written since the snapshot`,
    );
    return now;
  } catch (error) {
    const advice = "to restore without checking its revision and authentication, omit --running-endpoints";
    throw new Error(`cannot query the running cluster: ${errorMessage(error)}; ${advice}`, { cause: error });
  }
}

/** @throws {AdminError} if the restore would turn off the authentication of the running cluster */
async function checkAuth(path: string, invocation: CliInvocation, report: (line: string) => void): Promise<void> {
  const { flags } = invocation;
  const accounts = await readSnapshotAccounts(path);
  const users = accounts.userNames().map((name) => escapeControls(name));
  report(`authentication will be ${accounts.isEnabled ? `on, with the snapshot's users: ${users.join(", ")}` : "OFF"}`);
  if (accounts.isEnabled || flags.bool("disable-auth") || flags.list("running-endpoints").length === 0) return;
  const isEnabled = await requiresLogin(flags).catch((cause: unknown) => {
    const advice = "the snapshot has it disabled; to restore it anyway, add --disable-auth";
    throw new Error(`cannot tell whether the running cluster has authentication: ${errorMessage(cause)}; ${advice}`, {
      cause,
    });
  });
  if (isEnabled) rejectDisabling({ before: "on", after: "off" });
}

/** A login without a name shows this in every release. Upstream 3.4 has no AuthStatus. @throws {Error} */
async function requiresLogin(flags: CliInvocation["flags"]): Promise<boolean> {
  const endpoints = flags.list("running-endpoints");
  const client = new LightClient({ endpoints, whenUnreachable: "fail", ...chooseTls(flags) });
  const { Authenticate } = services["etcdserverpb.Auth"];
  return client
    .unary(Authenticate, Authenticate.request.create(), { timeoutMs: requestTimeoutMs })
    .then(
      () => true,
      (error: unknown) => {
        if (errorMessage(error) === etcdErrors.AuthFailed.message) return true;
        if (errorMessage(error) === etcdErrors.AuthNotEnabled.message) return false;
        throw error;
      },
    )
    .finally(() => client.close());
}

async function fetchRevision(options: ClientOptions): Promise<bigint> {
  const client = new LightClient(options);
  try {
    const limit = { timeoutMs: requestTimeoutMs };
    if (options.credentials !== undefined) await client.authenticate(limit);
    const { Status } = services["etcdserverpb.Maintenance"];
    const { header } = await client.unary(Status, etcdserverpb.StatusRequest.create({}), limit);
    return BigInt(header?.revision ?? 0);
  } finally {
    client.close();
  }
}

function chooseTls(flags: CliInvocation["flags"]): Pick<ClientOptions, "tls"> {
  const tlsFlags = {
    caFile: flags.text("cacert"),
    certFile: flags.text("cert"),
    keyFile: flags.text("key"),
    insecureSkipVerify: flags.bool("insecure-skip-tls-verify"),
  };
  const tls = tlsOfFlags(tlsFlags, flags.list("running-endpoints"));
  return tls === undefined ? {} : { tls };
}

async function clientOptions({ io, flags }: CliInvocation): Promise<ClientOptions> {
  const credentials = await readCredentials(io, {
    user: flags.text("user"),
    password: flags.text("password"),
    prompt: "Password: ",
  });
  return {
    endpoints: flags.list("running-endpoints"),
    whenUnreachable: "fail",
    ...chooseTls(flags),
    ...(credentials === undefined ? {} : { credentials }),
  };
}
