import type { OperationRecord } from "./records.ts";

export interface Violation {
  readonly rule:
    | "revisions are without gaps"
    | "acknowledged writes are in the history"
    | "one write has one revision"
    | "nothing happens that nobody asked for"
    | "answers fit the state"
    | "order respects real time"
    | "compacted revisions are refused"
    | "watches are complete, ordered and unique"
    | "leases last"
    | "revoked leases are not renewed";
  readonly detail: string;
}

/** A key-value, or any other part of these records, in one line. */
export function text(value: unknown): string {
  return JSON.stringify(value, (_, item) => (typeof item === "bigint" ? item.toString(16) : item));
}

/** One line about an operation: client, request, times and outcome. */
export function describe({ client, request, invokedMs, returnedMs, outcome }: OperationRecord): string {
  const result = outcome.kind === "ok" ? `revision ${outcome.revision}` : outcome.kind;
  return `${client}: ${text(request)} at ${invokedMs}..${returnedMs}: ${result}`;
}
