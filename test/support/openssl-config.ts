import { writeFile } from "node:fs/promises";
import { join } from "node:path";

/** Writes a configuration that OpenSSL cannot parse, as it uses an unset variable. @returns variables that select it */
export async function writeBrokenOpensslConfig(directory: string): Promise<Record<string, string>> {
  const path = join(directory, "openssl.cnf");
  await writeFile(path, "[names]\nsubjectAltName = $ENV::UNSET_MEMBER_NAMES\n");
  return {
    OPENSSL_CONF: path,
    OPENSSL_CONF_INCLUDE: directory,
    OPENSSL_MODULES: directory,
    OPENSSL_ENGINES: directory,
  };
}
