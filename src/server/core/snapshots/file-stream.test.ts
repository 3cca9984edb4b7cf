import assert from "node:assert/strict";
import { test } from "node:test";
import { crc32 } from "node:zlib";
import { SeededRandom } from "../../../platform/base/testing/seeded-random.ts";
import { emptyConfState } from "../../../raft/index.ts";
import type { FilesSink, SharedFiles } from "../../../store/backend/index.ts";
import { inPieces } from "../testing/random-state.ts";
import { filesInMemory, type SentFiles, sentFiles } from "../testing/sent-files.ts";
import { fileStreamBlockBytes } from "./limits.ts";
import { readFileStream } from "./read-file-stream.ts";
import { writeFileStream } from "./write-file-stream.ts";

type Files = ReadonlyMap<string, Buffer>;

const confState = { ...emptyConfState, voters: [1n, 2n] };
const snapshot = { data: Buffer.from("v2"), metadata: { index: 40, term: 6, confState } };
let open = 0;

/** Counts open files. */
function shared(content: Files): SharedFiles {
  const files = filesInMemory(content);
  return {
    ...files,
    open: async (name) => {
      open++;
      return { ...(await files.open(name)), close: async () => void open-- };
    },
  };
}

async function streamOf(files: Files, more: Partial<SentFiles> = {}): Promise<Buffer> {
  const bytes = await sentFiles({ snapshot, files: shared(files), ...more });
  assert.equal(open, 0);
  return bytes;
}

class KeptFiles implements FilesSink {
  readonly whole = new Map<string, Buffer>();
  kept: readonly string[] | undefined;
  #name = "";
  #parts: Buffer[] = [];

  async begin(name: string): Promise<void> {
    this.#name = name;
    this.#parts = [];
  }

  async write(bytes: Buffer): Promise<void> {
    this.#parts.push(Buffer.from(bytes));
  }

  async end(): Promise<void> {
    this.whole.set(this.#name, Buffer.concat(this.#parts));
  }

  async keepOnly(names: readonly string[]): Promise<void> {
    this.kept = names;
    for (const name of this.whole.keys()) if (!names.includes(name)) this.whole.delete(name);
  }
}

const some: Files = new Map([
  ["CURRENT", Buffer.from("MANIFEST-000004\n")],
  ["000007.log", Buffer.alloc(0)],
  ["000005.ldb", new SeededRandom(1).bytes(3_000)],
]);

test("files arrive unchanged, whatever their sizes and however the stream is split", async () => {
  const random = new SeededRandom(2);
  const edges = [-20, -10, -4, -1, 0, 1].map((more) => fileStreamBlockBytes + more);
  for (const pieceBytes of [1_000_000, 65_536, 777]) {
    const files = new Map(
      [0, 1, ...edges, 2 * fileStreamBlockBytes + 5, random.below(100_000)].map((size, n) => [
        `${n}`.padStart(6, "0"),
        random.bytes(size),
      ]),
    );
    const bytes = await streamOf(files);
    const kept = new KeptFiles();
    const read = await readFileStream(inPieces(bytes, pieceBytes), kept);
    assert.deepEqual(read, { bytes: bytes.length, snapshot });
    assert.deepEqual(kept.whole, files);
  }
  const bytes = await streamOf(some);
  const kept = new KeptFiles();
  await readFileStream(inPieces(bytes, 1), kept);
  assert.deepEqual(kept.whole, some);
});

test("segments sent ahead are not sent again, and are kept only if the snapshot has them", async () => {
  const random = new SeededRandom(4);
  const still = ["000001.seg", random.bytes(5_000)] as const;
  const gone = ["000002.seg", random.bytes(2_000)] as const;
  const later = ["000003.seg", random.bytes(3_000)] as const;
  const last = ["000004.seg", random.bytes(1_000)] as const;
  const files = new Map([still, later, last]);
  const bytes = await streamOf(files, { ahead: [shared(new Map([still, gone])), shared(new Map([still, later]))] });
  const kept = new KeptFiles();
  const read = await readFileStream(inPieces(bytes, 700), kept);
  assert.deepEqual(kept.kept, ["000001.seg", "000003.seg"]);
  assert.deepEqual(kept.whole, files);
  assert.deepEqual(read.snapshot, snapshot);
  assert.ok(bytes.length < 11_500, "each was sent once");
});

test("a manifest that is too large is rejected by its size, and so are frames out of order", async () => {
  const refused = (hex: string, message: RegExp) =>
    assert.rejects(readFileStream(inPieces(Buffer.from(hex, "hex"), 3), new KeptFiles()), message);
  const whole = await streamOf(new Map());
  const moment = whole.subarray(0, whole.length - 9).toString("hex");
  await refused(moment + moment, /duplicate manifest frame/);
  await refused("0302000001", /the manifest has 33554433 bytes; expected at most 33554432/);
  await refused(`0000000000${crcText("0000000000")}`, /missing manifest frame/);
  await refused("04", /unknown frame type 4/);
  for (const content of ["", "00000001", "000000000561", "0000000205", "0000000161"]) {
    const length = (content.length / 2).toString(16).padStart(8, "0");
    const frame = `03${length}${content}`;
    await refused(frame + crcText(frame), /invalid manifest/);
  }
});

test("the bytes of the stream do not change between versions", async () => {
  const table: readonly [string, Buffer] = ["000005.ldb", Buffer.from("ab")];
  const bytes = await streamOf(new Map([table, ["CURRENT", Buffer.from("x\n")]]), {
    ahead: [shared(new Map([table]))],
  });
  const name = "0a3030303030352e6c6462";
  const encoded = "0a027632120c0a0608010802280010281806";
  assert.equal(
    bytes.toString("hex"),
    [
      `01${name}00000000000000026162${"9860c682"}`,
      `030000002100000012${encoded}${name}${"8124c450"}`,
      `010743555252454e540000000000000002780a${"054214bc"}`,
      `0000000002${crcText("0000000002")}`,
    ].join(""),
  );
});

function crcText(hex: string): string {
  return crc32(Buffer.from(hex, "hex")).toString(16).padStart(8, "0");
}

test("a stream that is truncated, has a flipped bit, or continues after its end is rejected", async () => {
  const ahead = [shared(new Map([["000005.ldb", some.get("000005.ldb")!]]))];
  const bytes = await streamOf(some, { ahead });
  const refused = async (changed: Buffer, what: string) =>
    assert.rejects(readFileStream(inPieces(changed, 500), new KeptFiles()), { code: "snapshot-refused" }, what);
  for (let end = 0; end < bytes.length; end += end < 100 ? 1 : 97) {
    await refused(bytes.subarray(0, end), `cut at ${end}`);
  }
  for (let at = 0; at < bytes.length; at += at < 100 ? 1 : 53) {
    for (const bit of [1, 128]) {
      const changed = Buffer.from(bytes);
      changed[at]! ^= bit;
      await refused(changed, `bit ${bit} of byte ${at}`);
    }
  }
  await refused(Buffer.concat([bytes, Buffer.from([0])]), "a byte more");
  await refused(Buffer.concat([bytes, bytes]), "another one");
});

test("a file that has become shorter ends the stream, and is closed", async () => {
  const files = shared(some);
  const longer = files.files.map((file) => ({ ...file, sizeBytes: file.sizeBytes + 1 }));
  await assert.rejects(streamOf(some, { files: { ...files, files: longer } }), /is truncated/);
  await assert.rejects(streamOf(some, { ahead: [{ ...files, files: longer }] }), /is truncated/);
  assert.equal(open, 0);
});

test("all blocks but the last are full, and at most two are in memory", async () => {
  const random = new SeededRandom(6);
  const files = shared(new Map([["000001.ldb", random.bytes(3 * fileStreamBlockBytes + 17)]]));
  const source = { ahead: async function* () {}, manifest: async () => ({ snapshot, files }) };
  const memories = new Set<ArrayBufferLike>();
  const sizes: number[] = [];
  for await (const block of writeFileStream(source)) {
    memories.add(block.buffer);
    sizes.push(block.length);
  }
  assert.equal(memories.size, 2);
  assert.deepEqual(sizes.slice(0, 3), Array(3).fill(fileStreamBlockBytes));
});
