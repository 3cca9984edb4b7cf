// What the parts of `etcdctl console` need to reach the cluster.
import type { ConnectOptions } from "../../admin/connection.ts";
import type { Metadata } from "../../client/light/index.ts";
import type { HttpHandler } from "../../wire/http/index.ts";
import type { MethodDescriptor } from "../../wire/protobuf/index.ts";

/** The part of `ClusterGateway` that is used here. That class is in a separate bundle, which imports this module. */
interface Gateway {
  handler(endpoints?: readonly string[]): HttpHandler;
  call<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    request: Request,
    options: { readonly token: string | undefined; readonly timeoutMs: number; readonly endpoints?: readonly string[] },
  ): Promise<Response>;
  follow(urls: readonly string[]): void;
  forget(urls: ReadonlySet<string>): void;
  listOwnCredentials(timeoutMs: number): Promise<Metadata>;
}

export interface ClusterDeps {
  readonly connect: ConnectOptions;
  readonly gateway: Gateway;
}

/** A member that exceeds this timeout is shown without its state. */
export const queryTimeoutMs = 3_000;
