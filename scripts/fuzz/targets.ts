// Every decoder of external bytes, with its samples and the only errors that it may throw.

import { X509Certificate } from "node:crypto";
import { unlimitedReservation } from "../../src/platform/base/index.ts";
import { ManualClock } from "../../src/platform/base/testing/manual-clock.ts";
import { MemoryDisk } from "../../src/platform/base/testing/memory-disk.ts";
import { ConfigError } from "../../src/platform/config/index.ts";
import { readEnvironmentFile } from "../../src/platform/config/readers/env-file.ts";
import { readCommandLine } from "../../src/platform/config/readers/flags.ts";
import { readYamlFile } from "../../src/platform/config/readers/yaml-file.ts";
import { CertificateError, encodeDer, TrustStore, verifyPeer } from "../../src/platform/x509/index.ts";
import { createCa, createEntity } from "../../src/platform/x509/testing/test-entity.ts";
import { extension, generalName, keyUsage, sans, sequence } from "../../src/platform/x509/testing/write-certificate.ts";
import { boundedTxnCodec } from "../../src/server/api/txn-request.ts";
import { BoltError, openBolt, planBolt } from "../../src/store/backend/bolt/index.ts";
import { bucketOf, bytesOf, numberedPairs, pairsOf, sourceOf } from "../../src/store/backend/bolt/testing/fixture.ts";
import { SnapshotFiles, WalCorruptionError } from "../../src/store/wal/index.ts";
import { diskWith, open, segmentOf } from "../../src/store/wal/testing/log-fixture.ts";
import { MessageInput } from "../../src/wire/grpc/message-input.ts";
import { StatusError } from "../../src/wire/grpc/status.ts";
import { ConnectionError } from "../../src/wire/http2/error-code.ts";
import { FrameReader } from "../../src/wire/http2/frame-reader.ts";
import { HpackDecoder } from "../../src/wire/http2/hpack-decoder.ts";
import { http2Limits } from "../../src/wire/http2/limits.ts";
import { frame, postHead, RawClient } from "../../src/wire/http2/testing/raw-client.ts";
import { type AnyCodec, etcdserverpb, ProtobufError } from "../../src/wire/protobuf/index.ts";
import { everyMessage } from "../../src/wire/protobuf/testing/every-message.ts";
import { backendTargets } from "./backend-targets.ts";
import type { FuzzTarget } from "./fuzz-target.ts";

const { PutRequest, RangeRequest, RequestOp, TxnRequest } = etcdserverpb;

const put = PutRequest.encode(PutRequest.create({ key: Buffer.from("key"), value: Buffer.alloc(40, 7), lease: 300n }));
const txn = TxnRequest.encode(
  TxnRequest.create({
    success: [RequestOp.create({ requestPut: PutRequest.decode(put) })],
    failure: [
      RequestOp.create({
        requestTxn: TxnRequest.create({
          success: [RequestOp.create({ requestRange: RangeRequest.create({ limit: 5n }) })],
        }),
      }),
    ],
  }),
);

function wire(): readonly FuzzTarget[] {
  const block = new RawClient().headersFrame(1, 4, [...postHead, ["x", "y".repeat(90)]]);
  const frames = Buffer.concat([frame(4, 0, 0, Buffer.alloc(6)), block, frame(0, 1, 1, put)]);
  const prefix = Buffer.from([0, 0, 0, 0, put.length]);
  return [
    {
      name: "HTTP/2 frames",
      samples: [frames],
      refusals: [ConnectionError],
      decode(bytes) {
        const reader = new FrameReader({ onFrame: () => true }, http2Limits.frameBytes);
        const cut = (bytes[0] ?? 0) % (bytes.length + 1);
        reader.push(bytes.subarray(0, cut));
        reader.push(bytes.subarray(cut));
      },
    },
    {
      name: "HPACK",
      samples: [block.subarray(9), Buffer.from("82868441 8cf1e3c2e5f23a6ba0ab90f4ff".replace(" ", ""), "hex")],
      refusals: [ConnectionError],
      decode: (bytes) => new HpackDecoder(http2Limits).decode(bytes, 0, bytes.length),
    },
    {
      name: "gRPC messages",
      samples: [Buffer.concat([prefix, put, prefix, put])],
      refusals: [StatusError],
      decode(bytes) {
        const input = new MessageInput(
          {
            onMessage() {},
            onInputEnd() {},
            onInputError(error) {
              throw error;
            },
          },
          { memory: unlimitedReservation(), consume() {}, expect() {} },
          { maxBytes: 4096, isGzipped: true },
        );
        const cut = (bytes[0] ?? 0) % (bytes.length + 1);
        input.push(bytes, 0, cut);
        input.push(bytes, cut, bytes.length);
      },
    },
    {
      name: "bounded transactions",
      samples: [txn],
      refusals: [ProtobufError],
      decode: (bytes) => boundedTxnCodec(3).decode(bytes, 0, bytes.length),
    },
  ];
}

/** Decoding, encoding and decoding again must give the same message. */
function protobuf(codec: AnyCodec): FuzzTarget {
  return {
    name: codec.name,
    samples: [put, txn],
    refusals: [ProtobufError],
    decode(bytes) {
      const encoded = codec.encode(codec.decode(bytes));
      const again = codec.encode(codec.decode(encoded));
      if (!again.equals(encoded)) throw new Error(`${codec.name} changes when it is encoded again`);
    },
  };
}

async function disk(): Promise<readonly FuzzTarget[]> {
  const clock = new ManualClock();
  const snapshotAt = { term: 1, index: 10 };
  const snapshotName = "/snap/0000000000000001-000000000000000a.snap";
  const snapshotDisk = async (bytes?: Buffer): Promise<MemoryDisk> => {
    const made = new MemoryDisk();
    await made.makeDirectory("/snap");
    if (bytes === undefined) return made;
    const file = await made.open(snapshotName, "create");
    await file.write(bytes, 0);
    await file.close();
    return made;
  };
  const saved = await snapshotDisk();
  const confState = { voters: [1n], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
  const metadata = { ...snapshotAt, confState };
  await new SnapshotFiles(saved, { dir: "/snap", clock }).save({ data: put, metadata });
  return [
    {
      name: "write-ahead log",
      samples: [await segmentOf(5)],
      refusals: [WalCorruptionError],
      async decode(bytes) {
        const { wal } = await open(await diskWith(bytes, Math.max(4096, bytes.length)));
        await wal.close();
      },
    },
    {
      name: "snapshot files",
      samples: [await saved.readFile(snapshotName)],
      refusals: [WalCorruptionError],
      decode: async (bytes) =>
        new SnapshotFiles(await snapshotDisk(bytes), { dir: "/snap", clock }).loadNewest([snapshotAt]),
    },
  ];
}

/** Whole files, and files with broken pages after valid meta pages, which a checksum protects. */
async function bolt(): Promise<readonly FuzzTarget[]> {
  const buckets = [bucketOf("key", numberedPairs(60, 20)), bucketOf("meta", numberedPairs(1, 8))];
  const pageBytes = 512;
  const image = await planBolt(buckets, { clock: new ManualClock(), pageBytes });
  const file = await bytesOf(image);
  const metas = file.subarray(0, 2 * pageBytes);
  const readAll = async (bytes: Buffer): Promise<void> => {
    const opened = await openBolt(sourceOf(bytes));
    for (const name of await opened.bucketNames()) {
      for (const { key } of await pairsOf(opened, name)) await opened.get(name, key);
    }
  };
  return [
    { name: "bbolt files", samples: [file], refusals: [BoltError], decode: readAll },
    {
      name: "bbolt pages",
      samples: [file.subarray(metas.length)],
      refusals: [BoltError],
      decode: (bytes) => readAll(Buffer.concat([metas, bytes], file.length)),
    },
  ];
}

function config(): readonly FuzzTarget[] {
  const text = (bytes: Buffer): string => bytes.toString("utf8");
  const yaml = "name: 'a'\ndata-dir: /x\nlog-outputs: [stderr]\nclient-transport-security:\n  cert-file: c\n";
  const env = "# a comment\nETCD_NAME=\"a b\"\nETCD_DATA_DIR=/x \\\n  y\nexport Z='1'\n";
  return [
    {
      name: "YAML configuration",
      samples: [Buffer.from(yaml)],
      refusals: [ConfigError],
      decode: (bytes) => readYamlFile(text(bytes), "/etc/etcd.yaml"),
    },
    {
      name: "environment files",
      samples: [Buffer.from(env)],
      refusals: [ConfigError],
      decode: (bytes) => readEnvironmentFile(text(bytes), "/etc/etcd.conf"),
    },
    {
      name: "command lines",
      samples: [Buffer.from("--name=a\n--data-dir\n/x\n-debug\n--snapshot-count=5")],
      refusals: [ConfigError],
      decode: (bytes) => readCommandLine(text(bytes).split("\n")),
    },
  ];
}

/** The leaf is trusted itself, so that a changed one gets past its signature; as a CA, it constrains another leaf. */
function certificates(): FuzzTarget {
  const names = ["DNS:*.a.test", "IP:10.0.0.1", "EMAIL:u@a.test", "URI:https://u@a.test:1/x"];
  const subtrees = ["DNS:a.test", "IP:10.0.0.0/255.0.0.0", "EMAIL:a.test"].map((name) => sequence(generalName(name)));
  const constraints = extension("2.5.29.30", sequence(encodeDer(0xa0, ...subtrees)));
  const ca = createCa("ca", { extensions: [sans(names), keyUsage(0x84), constraints] });
  const below = createEntity("leaf", { issuer: ca, extensions: [sans(names)] });
  return {
    name: "certificates",
    samples: [ca.x509.raw],
    refusals: [CertificateError],
    decode(bytes) {
      let changed: X509Certificate;
      try {
        changed = new X509Certificate(bytes);
      } catch {
        // OpenSSL would have ended the handshake.
        return;
      }
      const trust = TrustStore.of([changed], "ca.pem");
      const options = { trust, usage: "serverAuth", host: "m1.a.test", nowMs: Date.UTC(2030, 0) } as const;
      for (const leaf of [changed, below.x509]) verifyPeer([leaf], options);
    },
  };
}

export async function fuzzTargets(): Promise<readonly FuzzTarget[]> {
  return [
    ...wire(),
    ...(await disk()),
    ...(await backendTargets()),
    ...(await bolt()),
    ...config(),
    certificates(),
    ...everyMessage.map(protobuf),
  ];
}
