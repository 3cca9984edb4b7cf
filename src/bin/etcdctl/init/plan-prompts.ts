// Prompts for what to set up, and sets the corresponding flags.

import { checkAddress, checkMemberName, parseHosts } from "../../../admin/init/validate.ts";
import type { CliIo, FlagValues } from "../../../platform/cli/index.ts";
import { oneOf, type Prompt, promptLine, promptYesNo } from "../prompt.ts";

/** @throws {CliError} */
export async function promptForPlan(io: CliIo, flags: FlagValues): Promise<void> {
  if (!flags.isGiven("tls")) {
    const text = "Encrypt connections and accept only clients and members with a certificate (TLS)?";
    flags.set("tls", String(await promptYesNo(io, { text, fallback: "yes" })));
  }
  const kind = await promptLine(io, {
    text: "What do you want to set up? 1: a single member, 2: a new cluster, 3: a member of a running cluster",
    fallback: "1",
    check: oneOf("1", "2", "3"),
  });
  if (kind === "1") await promptForSingle(io, flags);
  else if (kind === "2") await promptForCluster(io, flags);
  else await promptForJoin(io, flags);
  await promptForFlag("data-dir", { io, flags }, { text: "Data directory" });
}

interface PromptContext {
  readonly io: CliIo;
  readonly flags: FlagValues;
}

/** Skips the prompt if the flag is given. */
async function promptForFlag(flag: string, { io, flags }: PromptContext, question: Prompt): Promise<void> {
  if (flags.isGiven(flag)) return;
  const initial = flags.text(flag);
  const withInitial = initial === "" ? question : { fallback: initial, ...question };
  flags.set(flag, await promptLine(io, withInitial));
}

async function promptForSingle(io: CliIo, flags: FlagValues): Promise<void> {
  flags.set("single", "true");
  const context = { io, flags };
  await promptForFlag("name", context, { ...nameQuestion, fallback: "default" });
  await promptForFlag("address", context, {
    text: "Address at which clients reach this machine (localhost: local clients only)",
    fallback: "localhost",
    check: (response) => checkAddress("the address", response),
  });
}

async function promptForCluster(io: CliIo, flags: FlagValues): Promise<void> {
  await promptForFlag(
    "cluster",
    { io, flags },
    { text: "All members, as NAME=ADDRESS,NAME=ADDRESS", check: (response) => void parseHosts(response) },
  );
  const names = parseHosts(flags.text("cluster")).map(({ name }) => name);
  await promptForFlag(
    "name",
    { io, flags },
    { text: `Which of them is this machine (${names.join(", ")})`, check: oneOf(...names) },
  );
}

async function promptForJoin(io: CliIo, flags: FlagValues): Promise<void> {
  flags.set("join", "true");
  const context = { io, flags };
  if (!flags.isGiven("endpoints")) {
    const scheme = flags.bool("tls") ? "https" : "http";
    const text = `Client address of a running member, as ${scheme}://10.0.0.1:2379`;
    flags.set("endpoints", await promptLine(io, { text }));
  }
  await promptForFlag("name", context, nameQuestion);
  await promptForFlag("address", context, {
    text: "Address at which other members reach this machine",
    check: (response) => checkAddress("the address", response),
  });
  if (flags.isGiven("add")) return;
  const text = "Add it to the cluster now (member add)?";
  flags.set("add", String(await promptYesNo(io, { text, fallback: "yes" })));
}

const nameQuestion: Prompt = {
  text: "Name of this member",
  check: (response) => void checkMemberName("the name", response),
};
