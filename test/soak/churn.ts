// Short-lived clients. Each opens a watch on a new connection, and disappears without cancelling it.
import { readFileSync } from "node:fs";
import { connect } from "node:http2";
import { etcdserverpb } from "../../src/wire/protobuf/index.ts";
import type { Host } from "../lifecycle/host.ts";

const { WatchCreateRequest, WatchRequest } = etcdserverpb;
const timeoutMs = 5_000;

const createRequest = WatchCreateRequest.create({ key: Buffer.from("churn") });
const message = WatchRequest.encode(WatchRequest.create({ createRequest }));
const frame = Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]);

/** At a member as root, by certificate. The proxy's client has no user. @returns whether the server responded */
export function visit(host: Host, kind: "member" | "proxy"): Promise<boolean> {
  const identity = kind === "member" ? readFileSync(host.at("pki", `${host.name}-admin.pem`)) : undefined;
  // The members' clock is ahead, so their certificates are not valid yet for this process.
  const session =
    identity === undefined
      ? connect(`http://localhost:${host.ports.client}`)
      : connect(host.clientUrl, { cert: identity, key: identity, rejectUnauthorized: false });
  return new Promise<boolean>((resolve) => {
    const fail = (): void => resolve(false);
    session.on("error", fail).setTimeout(timeoutMs, fail);
    const headers = { ":method": "POST", ":path": "/etcdserverpb.Watch/Watch", "content-type": "application/grpc" };
    const stream = session.request(headers).on("error", fail).on("close", fail);
    stream.once("data", () => resolve(true)).write(frame);
  }).finally(() => session.destroy());
}
