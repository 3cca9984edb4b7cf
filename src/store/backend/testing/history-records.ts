// Records of the history, for tests that work below the key-value store.
import type { Backend, BackendSnapshot } from "../backend.ts";
import { recordEnd, recordHeaderBytes, recordMain, writeRecordHeader } from "../segments/records.ts";

/** The record of a put that creates key `k<main>`. */
export function encodePut(main: number, value: Buffer = Buffer.from(`value ${main}`)): Buffer {
  const key = Buffer.from(`k${main}`);
  const revision = encodeVarint(main);
  const fields = [0x0a, key.length, ...key, 0x10, ...revision, 0x18, ...revision, 0x20, 1];
  const payload = Buffer.concat([Buffer.from([...fields, 0x2a, ...encodeVarint(value.length)]), value]);
  const header = Buffer.alloc(recordHeaderBytes);
  writeRecordHeader(header, 0, { main, sub: 0, isTombstone: false, length: payload.length });
  return Buffer.concat([header, payload]);
}

function encodeVarint(value: number): number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...encodeVarint(value >>> 7)];
}

/** Each record on its own. */
export async function listRecords(source: Pick<BackendSnapshot, "records">): Promise<Buffer[]> {
  const records: Buffer[] = [];
  for await (const chunk of source.records()) {
    for (let at = 0; at < chunk.length; at = recordEnd(chunk, at))
      records.push(chunk.subarray(at, recordEnd(chunk, at)));
  }
  return records;
}

/** The live records as they are when the iteration begins. */
export async function* readHistory({ history }: Pick<Backend, "history">): AsyncGenerator<Buffer, void> {
  const view = history.view();
  try {
    yield* view.records();
  } finally {
    await view.close();
  }
}

export function listHistory(backend: Pick<Backend, "history">): Promise<Buffer[]> {
  return listRecords({ records: () => readHistory(backend) });
}

/** The main revisions of the live records. */
export async function listRevisions(backend: Pick<Backend, "history">): Promise<number[]> {
  return (await listHistory(backend)).map((record) => recordMain(record, 0));
}
