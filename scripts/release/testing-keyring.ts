// A throw-away GnuPG keyring for tests. It replaces the user's for this process and its children.
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "../package/tools.ts";

export class TestKeyring {
  readonly #home = mkdtempDisposableSync(join(tmpdir(), "etcd-gpg-"));

  constructor() {
    process.env.GNUPGHOME = this.#home.path;
  }

  /** The key is valid for a year, from now or from a `date` such as `20200101`. */
  async addKey(name: string, date?: string): Promise<void> {
    const flags = ["--batch", "--passphrase", "", ...(date ? ["--faked-system-time", `${date}T000000`] : [])];
    await run("gpg", [...flags, "--quick-generate-key", name, "rsa2048", "sign", "1y"]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await run("gpgconf", ["--kill", "all"]);
    this.#home.remove();
  }
}
