import { etcdserverpb } from "../../../wire/protobuf/index.ts";

const { FilterType, WatchCreateRequest, WatchRequest } = etcdserverpb;

export interface WatchOptions {
  readonly key: Buffer;
  /** As in a range request. @default only the key */
  readonly rangeEnd?: Buffer;
  /** The revision to start at; 0: only future changes. @default 0 */
  readonly startRevision?: number;
  /** Events include the previous key-value. */
  readonly prevKv?: boolean;
  /** Sends responses without events if nothing happens for long. */
  readonly progressNotify?: boolean;
  /** The server may split large responses; the client joins them. */
  readonly fragment?: boolean;
  readonly noPut?: boolean;
  readonly noDelete?: boolean;
  /** The first response confirms that the watch was created. */
  readonly createdNotify?: boolean;
  /** Ends if its server has had no leader for a while, and no other endpoint has one. */
  readonly requiresLeader?: boolean;
  /** Fails over to another server if its own has had no leader for a while. */
  readonly leavesLeaderless?: boolean;
  readonly signal?: AbortSignal | undefined;
}

/** The request for a watch with `options`, from `nextRevision` on. */
export function createRequest(options: WatchOptions, nextRevision: number): etcdserverpb.WatchRequest {
  const filters: etcdserverpb.FilterType[] = [];
  if (options.noPut === true) filters.push(FilterType.NOPUT);
  if (options.noDelete === true) filters.push(FilterType.NODELETE);
  return WatchRequest.create({
    createRequest: WatchCreateRequest.create({
      key: options.key,
      ...(options.rangeEnd === undefined ? {} : { rangeEnd: options.rangeEnd }),
      startRevision: BigInt(nextRevision),
      progressNotify: options.progressNotify ?? false,
      prevKv: options.prevKv ?? false,
      fragment: options.fragment ?? false,
      filters,
    }),
  });
}
