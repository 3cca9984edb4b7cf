const texts: Readonly<Record<string, string>> = {
  EACCES: "permission denied",
  ECONNREFUSED: "connection refused",
  ECONNRESET: "connection reset by peer",
  EHOSTUNREACH: "no route to host",
  EISDIR: "is a directory",
  ENETUNREACH: "network is unreachable",
  ENOENT: "no such file or directory",
  ENOTDIR: "not a directory",
  ETIMEDOUT: "connection timed out",
};

/**
 * A system error in the words of Go on Linux, which operators know from etcd's own tools; undefined for rarer codes.
 */
export function formatSystemError(code: string): string | undefined {
  return texts[code];
}
