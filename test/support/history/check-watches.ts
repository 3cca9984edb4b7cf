import { isInRange } from "./key-space.ts";
import type { ClusterHistory, RevisionRecord, WatchRecord } from "./records.ts";
import { text, type Violation } from "./violation.ts";

/** Each watcher received what the history says, nothing else, and in order. */
export function checkWatches({ watches, revisions }: ClusterHistory, violations: Violation[]): void {
  for (const watch of watches) {
    const reason = compare(watch, revisions);
    if (reason === undefined) continue;
    const { client, key, end, startRevision, lastRevision } = watch;
    const name = `${client} watching ${text([key, end])} from ${startRevision} to ${lastRevision}`;
    violations.push({ rule: "watches are complete, ordered and unique", detail: `${name}: ${reason}` });
  }
}

function compare(watch: WatchRecord, revisions: readonly RevisionRecord[]): string | undefined {
  const { events, startRevision, lastRevision } = watch;
  const covered = revisions.filter(({ revision }) => revision >= startRevision && revision <= lastRevision);
  if (startRevision <= lastRevision) {
    if (covered[0]?.revision !== startRevision) return `there is no revision ${startRevision}`;
    if (covered.at(-1)!.revision !== lastRevision) return `there is no revision ${lastRevision}`;
  }
  let next = 0;
  for (const { revision, changes } of covered) {
    for (const change of changes) {
      if (!isInRange(change.key, watch)) continue;
      const event = events[next++];
      const isSame = event?.revision === revision && event.key === change.key && event.value === change.value;
      if (!isSame) return `it was sent ${text(event)} where ${text({ revision, ...change })} belongs`;
    }
  }
  const extra = events[next];
  return extra === undefined ? undefined : `it was sent ${text(extra)} after its end`;
}
