// Errors of the v2 API, with its codes and messages.
import { encodeJsonString } from "./event.ts";

/** Code, message and HTTP status of each error. */
const errors = {
  keyNotFound: [100, "Key not found", 404],
  compareFailed: [101, "Compare failed", 412],
  notFile: [102, "Not a file", 403],
  notDirectory: [104, "Not a directory", 400],
  keyExists: [105, "Key already exists", 412],
  rootReadOnly: [107, "Root is read only", 400],
  directoryNotEmpty: [108, "Directory not empty", 403],
  unauthorized: [110, "The request requires user authentication", 401],
  previousValueRequired: [201, "PrevValue is Required in POST form", 400],
  ttlNotNumber: [202, "The given TTL in POST form is not a number", 400],
  indexNotNumber: [203, "The given index in POST form is not a number", 400],
  invalidField: [209, "Invalid field", 400],
  invalidForm: [210, "Invalid POST form", 400],
  valueOnRefresh: [211, "Value provided on refresh", 400],
  ttlRequiredOnRefresh: [212, "A TTL must be provided on refresh", 400],
  raftInternal: [300, "Raft Internal Error", 500],
  eventIndexCleared: [401, "The event in requested index is outdated and cleared", 400],
} as const;

export type V2ErrorKind = keyof typeof errors;

/** The error as sent to clients. The subject is shown without `root`. */
export function errorJson({ number, message, subject, index }: V2Error, root: string): string {
  const cause = subject.startsWith(root) ? subject.slice(root.length) : subject;
  const shown = cause === "" ? "" : `,"cause":${encodeJsonString(cause)}`;
  return `{"errorCode":${number},"message":${encodeJsonString(message)}${shown},"index":${index}}`;
}

/** A v2 API error that is returned to the client. */
export class V2Error extends Error {
  override readonly name = "V2Error";
  readonly kind: V2ErrorKind;
  /** The `cause` field of the response: usually the key. */
  readonly subject: string;
  /** Index of the store; 0 if the request did not reach it. */
  readonly index: number;

  constructor(kind: V2ErrorKind, subject: string, index = 0) {
    super(errors[kind][1]);
    this.kind = kind;
    this.subject = subject;
    this.index = index;
  }

  get number(): number {
    return errors[this.kind][0];
  }

  get httpStatus(): number {
    return errors[this.kind][2];
  }
}
