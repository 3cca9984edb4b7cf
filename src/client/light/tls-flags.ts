import type { TlsOptions } from "./tls-files.ts";

/** The TLS flags of a program; an empty string means not given. */
export interface TlsFlags {
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
  readonly serverName?: string;
  /** @default false */
  readonly insecureSkipVerify?: boolean;
  /** If false, TLS is used even if no other flag requires it. @default true */
  readonly insecureTransport?: boolean;
}

/** Converts flags to TLS options. Returns undefined if TLS is to be used only where an endpoint requires it. */
export function tlsOfFlags(
  { insecureSkipVerify = false, insecureTransport = true, ...texts }: TlsFlags,
  endpoints: readonly string[],
): TlsOptions | undefined {
  const given = Object.fromEntries(Object.entries(texts).filter(([, text]) => text !== ""));
  const isWanted =
    Object.keys(given).length > 0 ||
    !insecureTransport ||
    (insecureSkipVerify && endpoints.some((endpoint) => /^(https|unixs):/.test(endpoint)));
  return isWanted ? { ...given, insecureSkipVerify } : undefined;
}
