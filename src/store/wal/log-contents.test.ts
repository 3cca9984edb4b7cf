import assert from "node:assert/strict";
import { test } from "node:test";
import { raftpb, walpb } from "../../wire/protobuf/index.ts";
import { type RecordView, recordTypes } from "./frame.ts";
import { LogContents } from "./log-contents.ts";
import { metadata } from "./testing/log-fixture.ts";

test("entries that only continue a snapshot are kept if its mark follows them, as in a v2 backup", () => {
  const contents = new LogContents({ index: 9, term: 1 });
  const take = (type: number, bytes: Buffer) =>
    assert.equal(contents.take({ type, bytes, dataStart: 0, dataEnd: bytes.length } as RecordView), undefined);
  take(recordTypes.crc, Buffer.alloc(0));
  take(recordTypes.metadata, metadata);
  for (const index of [10, 11]) take(recordTypes.entry, raftpb.Entry.encode(raftpb.Entry.create({ index, term: 1 })));
  take(recordTypes.snapshot, walpb.Snapshot.encode(walpb.Snapshot.create({ index: 9, term: 1 })));
  assert.deepEqual([contents.entries.map(({ index }) => index), contents.lastIndex], [[10, 11], 11]);
});
