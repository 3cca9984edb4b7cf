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

/** Returns a string whose order by `<` is the byte order of the text in UTF-8. It is flat, so V8 compares it fast. */
export function toSortKey(text: string): string {
  return Buffer.from(text).toString("latin1");
}
