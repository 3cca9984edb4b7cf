// Paths of nodes: absolute, without empty, `.` and `..` parts.

/** The directory that holds the keys of clients. */
export const keysRoot = "/1";

/** Normalizes an absolute path as Go's path.Clean does. */
export function cleanPath(path: string): string {
  const parts: string[] = [];
  for (const part of path.split("/")) {
    if (part === "..") parts.pop();
    else if (part !== "" && part !== ".") parts.push(part);
  }
  return `/${parts.join("/")}`;
}

export function splitPath(path: string): string[] {
  return path === "/" ? [] : path.slice(1).split("/");
}

export function childPath(parent: string, name: string): string {
  return parent === "/" ? `/${name}` : `${parent}/${name}`;
}

/** Nodes with such names are in no listing, and recursive watchers do not see them. */
export function isHiddenName(name: string): boolean {
  return name.startsWith("_");
}

/** Whether `path` has a hidden component below `watched`. A watcher of `watched` must not see its changes then. */
export function isHiddenFrom(watched: string, path: string): boolean {
  if (watched.length > path.length) return false;
  return cleanPath(path.slice(watched.length)).includes("/_");
}

export function isBelow(directory: string, path: string): boolean {
  return path.startsWith(directory === "/" ? "/" : `${directory}/`) && path !== directory;
}

/** Compares strings by code point, which equals the byte order of their UTF-8 encodings. */
export function compareText(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let at = 0; at < length; at++) {
    const one = a.charCodeAt(at);
    const other = b.charCodeAt(at);
    if (one === other) continue;
    // Surrogates encode code points above all others.
    const isOneHigh = one >= 0xd800 && one < 0xe000;
    const isOtherHigh = other >= 0xd800 && other < 0xe000;
    return isOneHigh === isOtherHigh ? one - other : isOneHigh ? 1 : -1;
  }
  return a.length - b.length;
}
