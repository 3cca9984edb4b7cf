// Short-lived clients. Each opens a watch on a new connection, and disappears without cancelling it.
import { readFileSync } from "node:fs";
import { connect } from "node:http2";
import { etcdserverpb } from "../../src/wire/protobuf/index.ts";
import type { Host } from "../support/hosts/host.ts";

const { WatchCreateRequest, WatchRequest, WatchResponse } = etcdserverpb;
const timeoutMs = 5_000;

const createRequest = WatchCreateRequest.create({ key: Buffer.from("churn") });
const message = WatchRequest.encode(WatchRequest.create({ createRequest }));
const frame = Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]);

/**
 * @param token - For the proxy. Without it, the client uses the member's certificate of root.
 * @returns whether the watch was created
 */
export function visit(host: Host, token: string | undefined): Promise<boolean> {
  const identity = token === undefined ? readFileSync(host.at("pki", `${host.name}-admin.pem`)) : undefined;
  // The members' clock is ahead, so their certificates are not valid yet for this process.
  const session =
    identity === undefined
      ? connect(`http://localhost:${host.ports.client}`)
      : connect(host.clientUrl, { cert: identity, key: identity, rejectUnauthorized: false });
  return new Promise<boolean>((resolve) => {
    const fail = (): void => resolve(false);
    session.on("error", fail).setTimeout(timeoutMs, fail);
    const headers = { ":method": "POST", ":path": "/etcdserverpb.Watch/Watch", "content-type": "application/grpc" };
    const stream = session
      .request({ ...headers, token })
      .on("error", fail)
      .on("close", fail);
    stream.once("data", (data: Buffer) => resolve(!WatchResponse.decode(data.subarray(5)).canceled)).write(frame);
  }).finally(() => session.destroy());
}
