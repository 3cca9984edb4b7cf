import { readFileSync } from "node:fs";

/**
 * `etc/etcd.conf` as installed: every setting in a comment. A built program contains the text: see `scripts/build.ts`.
 */
export function shippedConf(): string {
  return readFileSync(new URL("../../../etc/etcd.conf", import.meta.url), "utf8");
}
