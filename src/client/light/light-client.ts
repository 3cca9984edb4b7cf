import { Caller } from "./caller.ts";
import { type ClientOptions, resolveClientSettings } from "./client-options.ts";
import { Http2Connection } from "./http2-connection.ts";

/** Unary calls over the project's own HTTP/2, which loads quickly and sends at once. */
export class LightClient extends Caller<Http2Connection> {
  /** Does not connect yet. @throws {TypeError} for an invalid endpoint @throws {TlsFileError} */
  constructor(options: ClientOptions) {
    super(resolveClientSettings(options), Http2Connection.dial);
  }
}
