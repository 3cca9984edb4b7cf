import { assert } from "../../../platform/base/index.ts";

/**
 * How far one watch at a member has got. It never goes back.
 * - `requested`: the member has not confirmed the watch.
 * - `replaying`: events from before its creation may be outstanding.
 * - `current`: it has caught up with its creation.
 */
export class WatchPosition {
  /** As in the request: 0 stands for the revision after the member's current one. */
  readonly startRevision: bigint;
  #createdRevision: number | undefined;
  #nextRevision = 0;
  /** The watch has delivered no event from this revision on. Unlike `nextRevision`, progress does not change it. */
  #undeliveredRevision = 0;
  /** Progress that may have overtaken its events. */
  #claimedRevision = 0;

  constructor(startRevision: bigint) {
    this.startRevision = startRevision;
  }

  get state(): "requested" | "replaying" | "current" {
    if (this.#createdRevision === undefined) return "requested";
    return this.#nextRevision > this.#createdRevision ? "current" : "replaying";
  }

  /** The first revision whose events may be outstanding; 0 until the watch is confirmed. */
  get nextRevision(): number {
    return this.#nextRevision;
  }

  /** Whether this watch will deliver everything that an identical one at `other` has yet to deliver. */
  covers(other: WatchPosition): boolean {
    return this.state === "current" && other.state === "current" && other.#nextRevision >= this.#undeliveredRevision;
  }

  confirm(revision: number): void {
    assert(this.state === "requested", "a watch is confirmed once");
    this.#createdRevision = revision;
    this.#nextRevision = this.#undeliveredRevision = Number(this.startRevision) || revision + 1;
  }

  noteEvents(lastRevision: number): void {
    this.noteProgress(lastRevision);
    this.#undeliveredRevision = Math.max(this.#undeliveredRevision, lastRevision + 1);
    this.#claimedRevision = 0;
  }

  /** Records that no event up to this revision is outstanding. */
  noteProgress(revision: number): void {
    assert(this.state !== "requested", "only a confirmed watch advances");
    this.#nextRevision = Math.max(this.#nextRevision, revision + 1);
  }

  /** Like `noteProgress`, for a member that can report progress too early. It takes effect with `trustClaim`. */
  noteClaim(revision: number): void {
    this.#claimedRevision ||= revision;
  }

  /** Call this when any event that the claim has overtaken would have arrived. */
  trustClaim(): void {
    if (this.#claimedRevision > 0) this.noteProgress(this.#claimedRevision);
    this.#claimedRevision = 0;
  }
}
