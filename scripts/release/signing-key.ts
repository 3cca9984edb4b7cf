// Signs files with a key of the user's GnuPG keyring. Only gpg-agent sees the secret key and its passphrase.
import { writeFile } from "node:fs/promises";
import { requireTools, run } from "../package/tools.ts";

/** apt and current releases of rpm reject SHA-1, which an old gpg.conf may prefer. */
const digest = "sha256";

export class SigningKey {
  readonly fingerprint: string;

  private constructor(fingerprint: string) {
    this.fingerprint = fingerprint;
  }

  /**
   * @param name a fingerprint, or anything else by which gpg selects keys
   * @throws {Error} Unless it names exactly one secret key, which can sign now.
   */
  static async find(name: string): Promise<SigningKey> {
    requireTools(["gpg", "rpmsign"]);
    const listing = await run("gpg", ["--batch", "--with-colons", "--list-secret-keys", "--", name]);
    const fingerprints = Array.from(listing.matchAll(/^sec:.*\nfpr:+(\w+):/gm), (match) => match[1]!);
    if (name === "" || fingerprints.length !== 1) {
      throw new Error(`Cannot sign with the key "${name}"; expected one fingerprint of ${fingerprints.join(", ")}`);
    }
    const key = new SigningKey(fingerprints[0]!);
    // An expired key or a wrong passphrase must not fail a release only after its build.
    await key.#sign(["--detach-sign", "--output", "-", "/dev/null"]);
    return key;
  }

  async #sign(args: readonly string[]): Promise<void> {
    await run("gpg", ["--batch", "--armor", "--digest-algo", digest, "--local-user", this.fingerprint, ...args]);
  }

  /** Writes the signature to `<path>.asc`. */
  signDetached(path: string): Promise<void> {
    return this.#sign(["--detach-sign", "--output", `${path}.asc`, path]);
  }

  /** Writes the text and its signature to `target`. */
  signInline(path: string, target: string): Promise<void> {
    return this.#sign(["--clearsign", "--output", target, path]);
  }

  /** The signature becomes part of the package, and so changes its checksum. */
  async signRpm(path: string): Promise<void> {
    const defines = [`_gpg_name ${this.fingerprint}`, `_gpg_digest_algo ${digest}`, "__gpg %(command -v gpg)"];
    await run("rpmsign", ["--addsign", ...defines.flatMap((define) => ["--define", define]), path]);
  }

  async exportPublicKey(path: string): Promise<void> {
    const args = ["--batch", "--armor", "--export-options", "export-minimal", "--export", this.fingerprint];
    await writeFile(path, await run("gpg", args));
  }
}
