// Unsaved edits. They survive navigation, a lost connection and an expired login.
import type { ByteText } from "../model/bytes.ts";
import type { Format } from "../model/formats.ts";
import type { Entry } from "../model/kv.ts";

export interface Draft {
  readonly format: Format;
  readonly text: string;
  /** The entry being edited; undefined for a new key. */
  readonly base: Entry | undefined;
}

const drafts = new Map<ByteText, Draft>();

export function getDraft(key: ByteText): Draft | undefined {
  return drafts.get(key);
}

export function countDrafts(): number {
  return drafts.size;
}

export function storeDraft(key: ByteText, draft: Draft | undefined): void {
  if (draft === undefined) drafts.delete(key);
  else drafts.set(key, draft);
}

addEventListener("beforeunload", (event) => {
  if (drafts.size > 0) event.preventDefault();
});
