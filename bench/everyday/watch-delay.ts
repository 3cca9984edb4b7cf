// A client such as kube-apiserver has lists, puts and watches on one connection.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from "node:http2";
import { setTimeout as sleep } from "node:timers/promises";
import { etcdserverpb } from "../../src/wire/protobuf/index.ts";
import { quantile } from "../load/closed-loop.ts";
import type { Measured } from "../measured.ts";
import { keyOf, listMessage, paths, putMessage, withGrpcPrefix } from "../messages.ts";
import type { Row } from "../row.ts";
import type { Server } from "../servers.ts";
import { withTlsServer } from "../tls.ts";
import { usageSince } from "../usage.ts";
import { fill } from "./requests.ts";

const { WatchCreateRequest, WatchRequest } = etcdserverpb;
const readers = 10;
const warmUpMs = 500;
const measureMs = 2_000;
const pauseMs = 10;
const stallMs = 5_000;
/** The size to which the windows of grpc-go grow under such a load. */
const windowBytes = 16 * 2 ** 20;

function call(session: ClientHttp2Session, path: string): ClientHttp2Stream {
  return session.request({ ":method": "POST", ":path": path, "content-type": "application/grpc", te: "trailers" });
}

/** The time from a put until its event arrives. The requests that it reports are the lists. */
async function measureDelay(server: Server, caFile: string): Promise<Measured> {
  await fill(server.port, { keys: 5_000, bytes: 1_000 });
  const settings = { initialWindowSize: windowBytes };
  const options = { ca: readFileSync(caFile), settings, maxSessionMemory: 1_000 };
  const session = connect(`https://127.0.0.1:${server.securePort}`, options);
  await once(session, "connect");
  session.setLocalWindowSize(windowBytes);
  const watch = call(session, paths.watch);
  const createRequest = WatchCreateRequest.create({ key: keyOf(0) });
  watch.write(withGrpcPrefix(WatchRequest.encode(WatchRequest.create({ createRequest }))));
  await once(watch, "data");

  let lists = 0;
  let isOver = false;
  const listing = Array.from({ length: readers }, async () => {
    for (; !isOver; lists++) await once(call(session, paths.range).end(withGrpcPrefix(listMessage)).resume(), "close");
  });
  await sleep(warmUpMs);
  const before = { usage: server.usage(), lists };
  const delaysMs: number[] = [];
  for (const endMs = performance.now() + measureMs; performance.now() < endMs; await sleep(pauseMs)) {
    const startMs = performance.now();
    call(session, paths.put)
      .end(withGrpcPrefix(putMessage(0)))
      .resume();
    const event = once(watch, "data", { signal: AbortSignal.timeout(stallMs) });
    delaysMs.push(
      await event.then(
        () => performance.now() - startMs,
        () => Number.POSITIVE_INFINITY,
      ),
    );
  }
  const used = { ...usageSince(before.usage, server.usage()), requests: lists - before.lists };
  isOver = true;
  session.destroy();
  await Promise.allSettled(listing);
  const sorted = Float64Array.from(delaysMs).sort();
  return { ...used, value: sorted.at(-1)!, p50Ms: quantile(sorted, 0.5), p99Ms: quantile(sorted, 0.99) };
}

export const watchDelayRow: Row = {
  name: "longest delay of a watch event beside 10 readers of 5 MB on its TLS connection",
  unit: "ms",
  better: "less",
  target: 150,
  targetOf: "appliance",
  run: (kind) => withTlsServer({ kind }, (server, { ca }) => measureDelay(server, ca)),
};
