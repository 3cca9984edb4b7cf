import { join } from "node:path";
import type { TestContext } from "node:test";
import { startOn } from "../../bin/etcdutl/etcdutl.ts";
import { freeAddress } from "../../support/addresses.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

/** A single member. A backup follows its advertised URL, and the default one may be another server's. */
export async function startMember(t: TestContext): ReturnType<typeof startOn> {
  const flags = [`--advertise-client-urls=http://${await freeAddress()}`];
  return startOn(t, "appliance", join(await temporaryDirectory(t), "member"), flags);
}
