// Asks at a terminal what to set up, and sets the corresponding flags.

import { checkAddress, checkMemberName, parseHosts } from "../../../admin/init/validate.ts";
import type { CliIo, FlagValues } from "../../../platform/cli/index.ts";
import { ask, oneOf, type Question } from "../prompt.ts";

/** @throws {CliError} */
export async function askPlan(io: CliIo, flags: FlagValues): Promise<void> {
  if (!flags.isGiven("tls")) {
    const text = "Encrypt connections and accept only clients and members with a certificate (TLS)? yes or no";
    const response = await ask(io, { text, fallback: "yes", check: oneOf("yes", "no") });
    flags.set("tls", String(response === "yes"));
  }
  const kind = await ask(io, {
    text: "What is to be set up? 1: a member alone, 2: a new cluster, 3: a member of a running cluster",
    fallback: "1",
    check: oneOf("1", "2", "3"),
  });
  if (kind === "1") await askSingle(io, flags);
  else if (kind === "2") await askCluster(io, flags);
  else await askJoin(io, flags);
  await askInto("data-dir", { io, flags }, { text: "Directory for the data" });
}

interface Asked {
  readonly io: CliIo;
  readonly flags: FlagValues;
}

/** Skips questions that flags have answered. */
async function askInto(flag: string, { io, flags }: Asked, question: Question): Promise<void> {
  if (flags.isGiven(flag)) return;
  const initial = flags.text(flag);
  const withInitial = initial === "" ? question : { fallback: initial, ...question };
  flags.set(flag, await ask(io, withInitial));
}

async function askSingle(io: CliIo, flags: FlagValues): Promise<void> {
  flags.set("single", "true");
  const asked = { io, flags };
  await askInto("name", asked, { ...nameQuestion, fallback: "default" });
  await askInto("address", asked, {
    text: "Address by which clients reach this machine (localhost: none from elsewhere)",
    fallback: "localhost",
    check: (response) => checkAddress("the address", response),
  });
}

async function askCluster(io: CliIo, flags: FlagValues): Promise<void> {
  await askInto(
    "cluster",
    { io, flags },
    { text: "All members, as NAME=ADDRESS,NAME=ADDRESS", check: (response) => void parseHosts(response) },
  );
  const names = parseHosts(flags.text("cluster")).map(({ name }) => name);
  await askInto(
    "name",
    { io, flags },
    { text: `Which of them is this machine (${names.join(", ")})`, check: oneOf(...names) },
  );
}

async function askJoin(io: CliIo, flags: FlagValues): Promise<void> {
  flags.set("join", "true");
  const asked = { io, flags };
  if (!flags.isGiven("endpoints")) {
    const scheme = flags.bool("tls") ? "https" : "http";
    const text = `Client address of a running member, as ${scheme}://10.0.0.1:2379`;
    flags.set("endpoints", await ask(io, { text }));
  }
  await askInto("name", asked, nameQuestion);
  await askInto("address", asked, {
    text: "Address by which the others reach this machine",
    check: (response) => checkAddress("the address", response),
  });
  if (flags.isGiven("add")) return;
  const text = "Tell the cluster now (member add)? yes or no";
  const response = await ask(io, { text, fallback: "yes", check: oneOf("yes", "no") });
  flags.set("add", String(response === "yes"));
}

const nameQuestion: Question = {
  text: "Name of this member",
  check: (response) => void checkMemberName("the name", response),
};
