// Where the files for other machines are, and what to do with them there.

import { join } from "node:path";
import { shellQuote } from "../../platform/base/index.ts";
import type { AddMember } from "./actions/add-member.ts";
import { formatPeerUrl, type JoinFile } from "./join-file.ts";
import type { JoinFileOptions } from "./options.ts";

export function pathOf(
  { outDirectory }: Pick<JoinFileOptions, "outDirectory">,
  { name }: Pick<JoinFile, "name">,
): string {
  return join(outDirectory, `${name}.join`);
}

/** Instructions for the operator, which leave no copy of the file, since it may have private keys. */
export function joinInstructions(
  options: Pick<JoinFileOptions, "outDirectory">,
  file: Pick<JoinFile, "name" | "address">,
): readonly string[] {
  const path = shellQuote(pathOf(options, file));
  return [
    `now run: scp ${path} root@${file.address}: && rm ${path}`,
    `and on ${file.name}: etcdctl init --from ${file.name}.join && rm ${file.name}.join`,
  ];
}

export function toNewMember(options: Pick<JoinFileOptions, "outDirectory">, file: JoinFile): Omit<AddMember, "kind"> {
  const { address, name } = file;
  const keyFile = file.isSecure ? pathOf(options, file) : undefined;
  return { name, address, peerUrl: formatPeerUrl(file), advice: joinInstructions(options, file), keyFile };
}
