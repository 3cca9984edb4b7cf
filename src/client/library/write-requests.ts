import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { bytesOf, leaseNumberOf, rangeOf } from "./bytes.ts";
import { Pair, pairOf } from "./pair.ts";
import type { Bytes, DeleteResult, KeyRange, PutOptions, PutResult } from "./types.ts";

const { DeleteRangeRequest, PutRequest } = etcdserverpb;

/** @throws {TypeError} */
export function putRequest(
  key: Bytes,
  value: Bytes,
  { lease, withPrevious = false }: Pick<PutOptions, "lease" | "withPrevious"> = {},
): etcdserverpb.PutRequest {
  return PutRequest.create({
    key: bytesOf(key, "key"),
    value: bytesOf(value, "value"),
    lease: leaseNumberOf(lease),
    prevKv: withPrevious,
  });
}

export function putResult(response: etcdserverpb.PutResponse, revision: number): PutResult {
  return { revision, previous: pairOf(response.prevKv) };
}

/** @throws {TypeError} */
export function deleteRequest(
  target: Bytes | KeyRange,
  { withPrevious = false }: { readonly withPrevious?: boolean | undefined } = {},
): etcdserverpb.DeleteRangeRequest {
  return DeleteRangeRequest.create({ ...rangeOf(target), prevKv: withPrevious });
}

export function deleteResult({ deleted, prevKvs }: etcdserverpb.DeleteRangeResponse, revision: number): DeleteResult {
  return { revision, deleted, previous: prevKvs.map((kv) => new Pair(kv)) };
}
