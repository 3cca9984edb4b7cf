// The appliance's own commands, beside the closest ones of upstream.
import { execFile } from "node:child_process";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { createBackupEntry } from "../../src/admin/backup/backup-directory.ts";
import { backupStem, type ChangeFrame, ChangeWriter, changeFilePath } from "../../src/admin/backup/change-file.ts";
import { reservePort } from "../../src/platform/base/testing/reserve-port.ts";
import { mvccpb, services } from "../../src/wire/protobuf/index.ts";
import { type Pattern, sharedPrefix } from "./patterns.ts";
import { directories, formatKey, type Session, toRange, value } from "./session.ts";

const KV = services["etcdserverpb.KV"];
const dayMs = 86_400_000;
const undoneKeysMax = 100_000n;

interface Command {
  /** Command lines, which run in order. DIR is an empty directory. */
  readonly own: readonly string[];
  readonly upstream?: readonly string[];
  /** Is not timed. Returns the size of the result. @default the number of shared keys */
  prepare?(session: Session, directory: string): Promise<number>;
}

async function run({ subject, endpoint, hasUsers, leftMs }: Session, line: string): Promise<void> {
  const [tool, ...args] = line.split(" ");
  const cluster = { ETCDCTL_ENDPOINTS: endpoint, ...(hasUsers && { ETCDCTL_USER: "root:root" }) };
  // A settings file describes another member.
  const env = { PATH: process.env.PATH, ...(!args.includes("--file") && cluster) };
  const limits = { timeout: Math.ceil(leftMs), maxBuffer: 2 ** 30 };
  await promisify(execFile)(join(dirname(subject.program), tool!), args, { env, encoding: "buffer", ...limits });
}

/** The settings of a member that does not run. */
async function writeSettings(directory: string): Promise<void> {
  const [client, peer] = [`http://127.0.0.1:${await reservePort()}`, `http://127.0.0.1:${await reservePort()}`];
  const urls = `ETCD_LISTEN_CLIENT_URLS=${client}\nETCD_ADVERTISE_CLIENT_URLS=${client}\nETCD_LISTEN_PEER_URLS=${peer}`;
  const member = `ETCD_INITIAL_ADVERTISE_PEER_URLS=${peer}\nETCD_DATA_DIR=${directory}/data`;
  writeFileSync(join(directory, "member.conf"), `${urls}\n${member}\n`);
}

/** Saves a backup of 1 January 2020, and records as many single puts over that day as there are shared keys. */
async function recordDay(session: Session, directory: string): Promise<number> {
  const { revision: after, clusterId } = (await session.call(KV.Range, { key: Buffer.from("bench/") })).header!;
  const startMs = Date.UTC(2020, 0, 1);
  const { name } = createBackupEntry(new Date(startMs), after);
  await run(session, `etcdctl snapshot save ${directory}/${name}`);
  const path = changeFilePath(directory, { backup: backupStem(name), firstRevision: after + 1 });
  const writer = await ChangeWriter.create(path, { kind: "begin", clusterId, after });
  const frames = Array.from({ length: session.keys }, (_, n): ChangeFrame => {
    const revisions = { createRevision: after + 1 + (n % directories), modRevision: after + 1 + n };
    const fields = { key: formatKey("bench/day/", n % directories), value, version: Math.floor(n / directories) + 1 };
    const events = [mvccpb.Event.create({ kv: mvccpb.KeyValue.create({ ...fields, ...revisions }) })];
    return { kind: "changes", atMs: startMs + Math.floor((n * dayMs) / session.keys), isLate: false, events };
  });
  await writer.append(frames);
  await writer.close();
  await writeSettings(directory);
  return session.keys;
}

/** Those that change keys come last. */
const commands: Readonly<Record<string, Command>> = {
  backup: {
    own: ["etcdctl backup --directory DIR"],
    upstream: ["etcdctl snapshot save DIR/saved.db", "etcdutl snapshot restore DIR/saved.db --data-dir DIR/data"],
  },
  "restore --at": {
    prepare: recordDay,
    own: ["etcdctl restore --at 2020-01-01T23:59:00Z --directory DIR --file DIR/member.conf --yes"],
  },
  du: { own: [`etcdctl du ${sharedPrefix}`], upstream: [`etcdctl get --prefix ${sharedPrefix}`] },
  "du --history": { own: [`etcdctl du --history ${sharedPrefix}`] },
  tree: { own: [`etcdctl tree ${sharedPrefix}`], upstream: [`etcdctl get --prefix --keys-only ${sharedPrefix}`] },
  ls: { prepare: async () => directories, own: [`etcdctl ls ${sharedPrefix}`] },
  history: { prepare: async () => 1, own: [`etcdctl history ${formatKey(sharedPrefix, 5_000)}`] },
  doctor: {
    prepare: async () => 1,
    own: ["etcdctl doctor"],
    upstream: ["etcdctl endpoint status", "etcdctl endpoint health"],
  },
  "undo one key": { prepare: async () => 1, own: [`etcdctl undo ${formatKey(sharedPrefix, 1)} --yes`] },
  "undo --prefix": {
    async prepare(session) {
      const { kvs } = await session.call(KV.Range, { ...toRange(sharedPrefix), keysOnly: true, limit: undoneKeysMax });
      const range = { key: kvs[0]!.key, rangeEnd: kvs.at(-1)!.key };
      const { deleted } = await session.call(KV.DeleteRange, range);
      return Number(deleted);
    },
    own: [`etcdctl undo --prefix ${sharedPrefix} --yes`],
  },
};

function toPattern({ own, upstream, prepare }: Command): Pattern {
  return async (session) => {
    const lines = session.subject.kind === "appliance" ? own : upstream;
    if (lines === undefined) return undefined;
    using directory = mkdtempDisposableSync(join(tmpdir(), "etcd-bench-command-"));
    const size = (await prepare?.(session, directory.path)) ?? session.keys;
    session.endSetup();
    for (const line of lines) await run(session, line.replaceAll("DIR", directory.path));
    return size;
  };
}

export const commandPatterns: Readonly<Record<string, Pattern>> = Object.fromEntries(
  Object.entries(commands).map(([name, command]) => [name, toPattern(command)]),
);
