import { etcdserverpb } from "../../wire/protobuf/index.ts";
import { parseLeaseId, toBuffer, toWireRange } from "./bytes.ts";
import { decodeKeyValue, toKeyValue } from "./key-value.ts";
import type { Bytes, DeleteResult, KeyRange, PutOptions, PutResult } from "./types.ts";

const { DeleteRangeRequest, PutRequest } = etcdserverpb;

/** @throws {TypeError} */
export function putRequest(
  key: Bytes,
  value: Bytes,
  { lease, withPrevious = false }: Pick<PutOptions, "lease" | "withPrevious"> = {},
): etcdserverpb.PutRequest {
  return PutRequest.create({
    key: toBuffer(key, "key"),
    value: toBuffer(value, "value"),
    lease: parseLeaseId(lease),
    prevKv: withPrevious,
  });
}

export function putResult(response: etcdserverpb.PutResponse, revision: number): PutResult {
  return { revision, previous: toKeyValue(response.prevKv) };
}

/** @throws {TypeError} */
export function deleteRequest(
  target: Bytes | KeyRange,
  { withPrevious = false }: { readonly withPrevious?: boolean | undefined } = {},
): etcdserverpb.DeleteRangeRequest {
  return DeleteRangeRequest.create({ ...toWireRange(target), prevKv: withPrevious });
}

export function deleteResult({ deleted, prevKvs }: etcdserverpb.DeleteRangeResponse, revision: number): DeleteResult {
  return { revision, deleted, previous: prevKvs.map(decodeKeyValue) };
}
