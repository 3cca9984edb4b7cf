import { etcdserverpb, ProtobufError, Reader } from "../../../wire/protobuf/index.ts";

const { ResponseHeader } = etcdserverpb;
const where = "etcdserverpb.ResponseHeader";

/** Field 1 of every response, and field 3 of the header, with their wire types. */
const headerTag = (1 << 3) | 2;
const revisionTag = 3 << 3;

/** The revision in the header of an encoded response, without reading the rest; 0 if there is none. */
export function readRevision(response: Buffer): number {
  if (response[0] !== headerTag) return 0;
  try {
    const reader = new Reader(response);
    reader.tag(where);
    reader.enter(where);
    while (reader.at < reader.end) {
      if (reader.tag(where) === revisionTag) return reader.int64Number(where);
      reader.uint64(where);
    }
    return 0;
  } catch (error) {
    if (error instanceof ProtobufError) return 0;
    throw error;
  }
}

/** The newest header seen from the cluster, used in responses that the proxy builds itself. */
export class LatestHeader {
  #header = ResponseHeader.create();

  get header(): etcdserverpb.ResponseHeader {
    return this.#header;
  }

  get revision(): number {
    return this.#header.revision;
  }

  noteRevision(revision: number): void {
    if (revision > this.revision) this.#header = ResponseHeader.create({ ...this.#header, revision });
  }

  noteHeader(header: etcdserverpb.ResponseHeader | undefined): void {
    if (header === undefined) return;
    const revision = Math.max(header.revision, this.revision);
    this.#header = ResponseHeader.create({ ...header, revision });
  }
}
