// A member's copy of the shared CA, which etcdctl and other members of this machine change too.
import { X509Certificate } from "node:crypto";
import { dirname, join } from "node:path";
import { Ca } from "../../admin/certs/ca.ts";
import { type CaPlace, caFileName } from "../../admin/certs/ca-file.ts";
import { type CaState, digestCaState, parseCaState } from "../../admin/certs/ca-state.ts";
import type { FileWriter } from "../../admin/certs/file-writer.ts";
import { areAmong, loadCertificates, parseCertificates } from "../../admin/certs/holder-files.ts";
import { hasCaIn } from "../../admin/certs/paths.ts";
import { type Clock, Slicer, sleep } from "../../platform/base/index.ts";
import { batchPause, batchSizeMax, wrongClockMsMax } from "./limits.ts";

interface Batch {
  readonly works: ((ca: Ca) => Promise<unknown>)[];
  readonly written: Promise<unknown>;
}

export class LocalCa {
  readonly place: CaPlace;
  readonly path: string;
  readonly #trustedCaFile: string;
  readonly #clock: Clock;
  /** The last reading of the clocks by `#findPastMs`, and its result. */
  #reading: { readonly wallMs: number; readonly monotonicMs: number; readonly pastMs: number } | undefined;
  #last: Ca | undefined;
  #digest = "";
  #trustDigest: string | undefined;
  /** The batch that has not begun yet. */
  #batch: Batch | undefined;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(trustedCaFile: string, { clock, writer }: { readonly clock: Clock; readonly writer: FileWriter }) {
    this.place = { directory: dirname(trustedCaFile), isShared: true, writer };
    this.path = join(this.place.directory, caFileName);
    this.#trustedCaFile = trustedCaFile;
    this.#clock = clock;
  }

  /** The CA after its last use, only for reading. Undefined while this member has no copy. */
  get last(): Ca | undefined {
    return this.#last;
  }

  /** The digest of `last`, or "" if this member has no copy. */
  get digest(): string {
    return this.#digest;
  }

  /** See `Ca.digestTrust`. */
  get trustDigest(): string | undefined {
    return this.#trustDigest;
  }

  /** Like `use`, but concurrent calls share one write of the file. `work` may only issue and confirm. */
  async useInBatch<T>(work: (ca: Ca) => Promise<T>): Promise<T | undefined> {
    if (this.#batch === undefined || this.#batch.works.length >= batchSizeMax) {
      const works: Batch["works"] = [];
      this.#batch = { works, written: this.#runBatch(works) };
    }
    let result: Promise<T> | undefined;
    this.#batch.works.push((ca) => {
      result = work(ca);
      return result.catch(() => {});
    });
    await this.#batch.written;
    return result;
  }

  async #runBatch(works: Batch["works"]): Promise<void> {
    const thousands = Math.floor((this.#last?.state.issued.length ?? 0) / 1_000);
    if (thousands > 0) await sleep(this.#clock, Math.min(batchPause.maxMs, thousands * batchPause.perThousandMs));
    const close = (): void => {
      if (this.#batch?.works === works) this.#batch = undefined;
    };
    await this.use((ca) =>
      ca.batch(async () => {
        close();
        const slicer = new Slicer(this.#clock);
        for (const work of works) {
          if (slicer.isDue) await slicer.pause();
          await work(ca);
        }
      }),
    ).finally(close);
  }

  /** Runs `work` with the locked CA, after earlier calls. Undefined if this member has no copy. @throws {Error} */
  use<T>(work: (ca: Ca) => Promise<T>, ifMissing?: CaState): Promise<T | undefined> {
    const result = this.#queue.then(() => this.#use(work, ifMissing));
    this.#queue = result.catch(() => undefined);
    return result;
  }

  async #use<T>(work: (ca: Ca) => Promise<T>, ifMissing: CaState | undefined): Promise<T | undefined> {
    if (ifMissing === undefined && !(await hasCaIn(this.place.directory))) {
      [this.#last, this.#digest, this.#trustDigest] = [undefined, "", undefined];
      return undefined;
    }
    const ca = await Ca.open(this.place, {
      now: new Date(this.#clock.wallMs()),
      pastMs: this.#findPastMs(),
      ifMissing,
    });
    try {
      return await work(ca);
    } finally {
      ca.close();
      [this.#last, this.#digest, this.#trustDigest] = [ca, digestCaState(ca.state), ca.digestTrust()];
    }
  }

  /** Returns the lower of two readings of the wall clock that are too far apart for both to be wrong, or else 0. */
  #findPastMs(): number {
    const [wallMs, monotonicMs, last] = [this.#clock.wallMs(), this.#clock.monotonicMs(), this.#reading];
    if (last !== undefined && monotonicMs - last.monotonicMs < wrongClockMsMax) return last.pastMs;
    this.#reading = { wallMs, monotonicMs, pastMs: Math.min(wallMs, last?.wallMs ?? 0) };
    return this.#reading.pastMs;
  }

  /**
   * Merges another member's copy of the CA. The copy is authentic if it contains the key of a CA that this member
   * trusts. A member that has missed a rotation and got new files does not know that CA yet. It then replaces its own
   * copy, if it no longer trusts the CA in that.
   * @returns the path of the replaced copy, if there is one
   * @throws {Error} for a copy of another CA, or of one that a rotation has retired
   */
  async merge(text: string): Promise<string | undefined> {
    const copy = parseCaState(text);
    const signer = [new X509Certificate(copy.signing.certificate)];
    const isTrusted = areAmong(await loadCertificates(this.#trustedCaFile), signer);
    if (!isTrusted && !areAmong(parseCertificates(this.#last?.trusted ?? ""), signer)) {
      throw new Error(`it is not among the CAs in ${this.#trustedCaFile}`);
    }
    return this.use(async (ca) => {
      if (!areAmong(parseCertificates(ca.trusted), signer)) {
        // The file may have changed while the CA was locked.
        const trusted = await loadCertificates(this.#trustedCaFile);
        const isNew = areAmong(trusted, signer) && !areAmong(ca.known, signer);
        if (isNew && !areAmong(trusted, [ca.certificate])) return ca.replace(copy);
        const isSuccessor = isNew && copy.former === ca.state.signing.certificate;
        if (!isSuccessor) throw new Error(`${this.path} holds another CA`);
      }
      await ca.merge(copy);
      return undefined;
    }, copy);
  }
}
