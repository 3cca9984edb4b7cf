// A member's copy of the shared CA, which etcdctl and other members of this machine change too.
import { X509Certificate } from "node:crypto";
import { dirname, join } from "node:path";
import { Ca } from "../../admin/certs/ca.ts";
import { type CaPlace, caFileName } from "../../admin/certs/ca-file.ts";
import { type CaState, digestCaState, parseCaState } from "../../admin/certs/ca-state.ts";
import type { FileWriter } from "../../admin/certs/file-writer.ts";
import { areAmong, loadCertificates, parseCertificates } from "../../admin/certs/holder-files.ts";
import { hasCaIn } from "../../admin/certs/paths.ts";
import type { Clock } from "../../platform/base/index.ts";

export class LocalCa {
  readonly place: CaPlace;
  readonly path: string;
  readonly #trustedCaFile: string;
  readonly #clock: Clock;
  #last: Ca | undefined;
  #digest = "";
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

  /** Runs `work` with the locked CA, after earlier calls. Undefined if this member has no copy. @throws {Error} */
  use<T>(work: (ca: Ca) => Promise<T>, ifMissing?: CaState): Promise<T | undefined> {
    const result = this.#queue.then(() => this.#use(work, ifMissing));
    this.#queue = result.catch(() => undefined);
    return result;
  }

  async #use<T>(work: (ca: Ca) => Promise<T>, ifMissing: CaState | undefined): Promise<T | undefined> {
    if (ifMissing === undefined && !(await hasCaIn(this.place.directory))) {
      [this.#last, this.#digest] = [undefined, ""];
      return undefined;
    }
    const ca = await Ca.open(this.place, { now: new Date(this.#clock.wallMs()), ifMissing });
    try {
      return await work(ca);
    } finally {
      ca.close();
      [this.#last, this.#digest] = [ca, digestCaState(ca.state)];
    }
  }

  /**
   * Merges another member's copy of the CA. The copy is authentic if it contains the key of a CA that this member
   * trusts.
   * @throws {Error} for a copy of another CA, or of one that a rotation has retired
   */
  async merge(text: string): Promise<void> {
    const copy = parseCaState(text);
    const signer = [new X509Certificate(copy.signing.certificate)];
    const isTrusted = areAmong(await loadCertificates(this.#trustedCaFile), signer);
    if (!isTrusted && !areAmong(parseCertificates(this.#last?.trusted ?? ""), signer)) {
      throw new Error(`it is not among the CAs in ${this.#trustedCaFile}`);
    }
    await this.use(async (ca) => {
      if (!areAmong(parseCertificates(ca.trusted), signer)) throw new Error(`${this.path} holds another CA`);
      await ca.merge(copy);
    }, copy);
  }
}
