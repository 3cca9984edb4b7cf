// Finds the user who created a revision in audit logs (docs/how-to/audit.md).
import { createReadStream } from "node:fs";

/** A change of the key. */
export interface Change {
  readonly revision: number;
  readonly type: "PUT" | "DELETE";
}

/** The client that made a change. */
export interface Writer {
  readonly user?: string;
  readonly certificate?: string;
  readonly remote: string;
  readonly time: string;
}

interface AuditLine extends Writer {
  readonly method: string;
  readonly wrote?: boolean;
  readonly created?: readonly number[];
}

/** This limit is far above the length of the longest line in an audit log. */
const lineCharsMax = 1024 * 1024;

/**
 * The methods whose audit lines may lack `wrote` although the call created the revision. This applies to lease
 * revocations, and in older logs also to the lock and election methods.
 */
const possiblyWriting: Readonly<Record<Change["type"], RegExp>> = {
  PUT: /Lock\/Lock$|Election\/(Campaign|Proclaim)$/,
  DELETE: /Lease\/LeaseRevoke$|Lock\/Unlock$|Election\/Resign$/,
};

/** Finds the clients that made the given changes in audit log lines, which may be read in any order. */
export class Writers {
  readonly #types: ReadonlyMap<number, Change["type"]>;
  readonly #confirmed = new Map<number, Writer>();
  readonly #possible = new Map<number, Writer>();

  constructor(changes: readonly Change[]) {
    this.#types = new Map(changes.map(({ revision, type }) => [revision, type]));
  }

  /** Ignores lines that are not from an audit log. */
  read(line: string): void {
    const revision = Number(/"revision":(\d+)/.exec(line)?.[1]);
    const type = this.#types.get(revision);
    if (type === undefined && !line.includes('"created":[')) return;
    let read: AuditLine;
    try {
      read = JSON.parse(line) as AuditLine;
    } catch {
      return;
    }
    // The outcome does not matter: a write is applied even if its client has stopped waiting.
    for (const created of Array.isArray(read.created) ? read.created : []) {
      if (this.#types.has(created)) this.#confirmed.set(created, read);
    }
    if (type === undefined || read.wrote === false) return;
    if (read.wrote === true) this.#confirmed.set(revision, read);
    else if (possiblyWriting[type].test(read.method) && !this.#possible.has(revision)) {
      this.#possible.set(revision, read);
    }
  }

  /**
   * Reads a file from the byte `start` on. Only a line feed ends a line: keys may contain any other separator.
   * @throws the system's error
   */
  async readFile(path: string, start = 0): Promise<void> {
    let rest = "";
    // `start` is omitted if it is 0, because the file may be a pipe, which cannot seek.
    for await (const text of createReadStream(path, { encoding: "utf8", ...(start > 0 && { start }) })) {
      const lines = (rest + text).split("\n");
      rest = lines.pop()!.slice(0, lineCharsMax);
      for (const line of lines) this.read(line);
    }
    this.read(rest);
  }

  of({ revision }: Change): Writer | undefined {
    return this.#confirmed.get(revision) ?? this.#possible.get(revision);
  }
}
