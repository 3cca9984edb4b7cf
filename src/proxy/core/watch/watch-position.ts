import { assert, type MonotonicMs } from "../../../platform/base/index.ts";

/**
 * How far one watch at a member has got. It never goes back.
 * - `requested`: the member has not confirmed the watch.
 * - `replaying`: events from before its creation may be outstanding.
 * - `early`: it starts after the member's next revision, and has had no response since its creation.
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
  #claim: { readonly revision: number; readonly atMs: MonotonicMs } | undefined;

  constructor(startRevision: bigint) {
    this.startRevision = startRevision;
  }

  get state(): "requested" | "replaying" | "early" | "current" {
    if (this.#createdRevision === undefined) return "requested";
    if (this.#nextRevision <= this.#createdRevision) return "replaying";
    return this.#isAtStart && this.#nextRevision > this.#createdRevision + 1 ? "early" : "current";
  }

  /** The first revision whose events may be outstanding; 0 until the watch is confirmed. */
  get nextRevision(): number {
    return this.#nextRevision;
  }

  /**
   * Whether this watch will deliver everything that an identical one at `other` has yet to deliver. That includes
   * progress, which a member withholds until it has reached the start of a watch. It must not be behind the other,
   * because it might lag at the member, where a compaction would end it.
   */
  covers(other: WatchPosition): boolean {
    const isStarted = this.startRevision < other.#nextRevision || this.startRevision <= other.startRevision;
    const areCurrent = this.state === "current" && other.state === "current";
    const isAbreast = this.#nextRevision >= other.#nextRevision;
    return areCurrent && isStarted && isAbreast && other.#nextRevision >= this.#undeliveredRevision;
  }

  confirm(revision: number): void {
    assert(this.state === "requested", "a watch is confirmed once");
    this.#createdRevision = revision;
    this.#nextRevision = this.#undeliveredRevision = Number(this.startRevision) || revision + 1;
  }

  noteEvents(lastRevision: number): void {
    this.noteProgress(lastRevision);
    this.#undeliveredRevision = Math.max(this.#undeliveredRevision, lastRevision + 1);
    this.#claim = undefined;
  }

  /** Records that no event up to this revision is outstanding. */
  noteProgress(revision: number): void {
    assert(this.state !== "requested", "only a confirmed watch advances");
    this.#nextRevision = Math.max(this.#nextRevision, revision + 1);
  }

  /** Like `noteProgress`, for a member that can report progress too early. It takes effect with `trustClaim`. */
  noteClaim(revision: number, atMs: MonotonicMs): void {
    this.#claim ??= { revision, atMs };
  }

  /** Call this when any event would have arrived that a claim from before this time has overtaken. */
  trustClaim(beforeMs: MonotonicMs): void {
    if (this.#claim === undefined || this.#claim.atMs > beforeMs) return;
    this.noteProgress(this.#claim.revision);
    this.#claim = undefined;
  }

  get #isAtStart(): boolean {
    return this.#nextRevision === Number(this.startRevision);
  }
}
