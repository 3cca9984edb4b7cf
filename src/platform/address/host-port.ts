// The syntax `host:port`, in which an IPv6 address has brackets.

export interface HostPort {
  /** The host without IPv6 brackets. It is empty if only a port was given. */
  readonly host: string;
  readonly port: number;
}

/** Parses `host:port`, `[::1]:port` or `:port`; undefined if it is none of them. */
export function parseHostPort(text: string): HostPort | undefined {
  const match = /^(?:\[([\w:.%~-]+)\]|([^:/?#@%[\]\s]*)):(\d+)$/.exec(text);
  if (match === null || Number(match[3]) > 65_535) return undefined;
  return { host: match[1] ?? match[2]!, port: Number(match[3]) };
}

export function formatHostPort(host: string, port: number | string): string {
  return host.includes(":") && !host.startsWith("[") ? `[${host}]:${port}` : `${host}:${port}`;
}

export function unbracketHost(host: string): string {
  return host.replace(/^\[(.+)\]$/, "$1");
}

/** The host in a `Host` header, whose port is optional. */
export function stripPort(authority: string): string {
  return unbracketHost(authority.replace(/:\d+$/, ""));
}
