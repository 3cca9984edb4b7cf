// Certificates as other tools create them: openssl with their profiles.
import { execFile } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { promisify } from "node:util";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

const execute = promisify(execFile);

const keyKinds = {
  rsa: ["-newkey", "rsa:2048"],
  ecdsa: ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"],
  ed25519: ["-newkey", "ed25519"],
} as const;

export interface Profile {
  /** Lines of openssl's section for names: `CN=m1`. Empty: no name. */
  readonly subject?: readonly string[];
  /** Lines of openssl's section for extensions: `subjectAltName=IP:127.0.0.1`. */
  readonly extensions?: readonly string[];
  readonly keyKind?: keyof typeof keyKinds;
}

export interface MadeFiles {
  readonly cert: string;
  readonly key: string;
}

export async function openssl(...args: readonly string[]): Promise<string> {
  return (await execute("openssl", args)).stdout;
}

export class OpensslCa {
  readonly directory: string;
  readonly caFile: string;
  readonly #own: MadeFiles;

  private constructor(directory: string, own: MadeFiles) {
    this.directory = directory;
    this.caFile = own.cert;
    this.#own = own;
  }

  static async create(t: TestContext, commonName = "etcd-ca"): Promise<OpensslCa> {
    const directory = await temporaryDirectory(t);
    const extensions = ["basicConstraints=critical,CA:true", "keyUsage=critical,keyCertSign"];
    const profile = { subject: [`CN=${commonName}`], extensions };
    return new OpensslCa(directory, await make(join(directory, "ca"), profile));
  }

  /** An intermediate CA, whose file has only its own certificate. */
  async intermediate(commonName: string): Promise<OpensslCa> {
    const extensions = ["basicConstraints=critical,CA:true", "keyUsage=critical,keyCertSign"];
    const made = await this.issue(commonName, { subject: [`CN=${commonName}`], extensions });
    return new OpensslCa(this.directory, made);
  }

  /** A file with this CA and the root. */
  async withRoot(): Promise<string> {
    const path = `${this.caFile}.with-root`;
    await writeFile(path, [await readFile(this.caFile), await readFile(join(this.directory, "ca.crt"))].join(""));
    return path;
  }

  /** In `<name>.crt` and `<name>.key`. */
  issue(name: string, profile: Profile = {}): Promise<MadeFiles> {
    return make(join(this.directory, name), { subject: [`CN=${name}`], ...profile }, this.#own);
  }
}

async function make(path: string, profile: Profile, issuer?: MadeFiles): Promise<MadeFiles> {
  const { subject = [], extensions = [], keyKind = "rsa" } = profile;
  const [config, cert, key] = [`${path}.cnf`, `${path}.crt`, `${path}.key`];
  const request = ["[req]", "distinguished_name=dn", "prompt=no"];
  const named = [...request, "[dn]", ...subject, "[ext]", ...extensions];
  await writeFile(config, `${named.join("\n")}\n`);
  await openssl(
    "req",
    "-x509",
    "-config",
    config,
    "-extensions",
    "ext",
    "-days",
    "2",
    "-nodes",
    ...(subject.length === 0 ? ["-subj", "/"] : []),
    ...keyKinds[keyKind],
    "-out",
    cert,
    "-keyout",
    key,
    ...(issuer === undefined ? [] : ["-CA", issuer.cert, "-CAkey", issuer.key]),
  );
  return { cert, key };
}
