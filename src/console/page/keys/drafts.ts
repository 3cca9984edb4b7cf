// Unsaved edits. They survive navigation, a lost connection and an expired login.
import { useState } from "preact/hooks";
import type { ByteText } from "../model/bytes.ts";
import type { View } from "../model/formats.ts";
import type { Entry } from "../model/kv.ts";

export interface Draft {
  /** The bytes to save, and the text that shows them. */
  readonly view: View;
  readonly step: "editing" | "reviewing";
  /** The entry being edited; undefined for a new key. */
  readonly base: Entry | undefined;
}

const drafts = new Map<ByteText, Draft>();

export function countDrafts(): number {
  return drafts.size;
}

/** Setting undefined removes only the draft of this render. A slow save must not remove what was typed after it. */
export function useDraft(key: ByteText): readonly [Draft | undefined, (draft: Draft | undefined) => void] {
  const [, setVersion] = useState(0);
  const draft = drafts.get(key);
  const replace = (next: Draft | undefined): void => {
    if (next !== undefined) drafts.set(key, next);
    else if (drafts.get(key) === draft) drafts.delete(key);
    setVersion((version) => version + 1);
  };
  return [draft, replace];
}

addEventListener("beforeunload", (event) => {
  if (drafts.size > 0) event.preventDefault();
});
