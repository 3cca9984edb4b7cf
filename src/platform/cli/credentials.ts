import type { CliIo } from "./io.ts";

interface CredentialFlags {
  readonly user: string;
  readonly password: string;
  /** Prompt for the password at a terminal. */
  readonly prompt: string;
}

interface Credentials {
  readonly user: string;
  readonly password: string;
}

/**
 * Parses `name:password`, or `name` with the password given separately or prompted for. Undefined without a name, or
 * with an empty password: upstream clients do not authenticate with one either (etcd: client/v3/client.go).
 */
export async function readCredentials(io: CliIo, flags: CredentialFlags): Promise<Credentials | undefined> {
  if (flags.user === "") return undefined;
  const read = await resolveCredentials(io, flags);
  return read.password === "" ? undefined : read;
}

async function resolveCredentials(io: CliIo, { user, password, prompt }: CredentialFlags): Promise<Credentials> {
  if (password !== "") return { user, password };
  const colon = user.indexOf(":");
  if (colon !== -1) return { user: user.slice(0, colon), password: user.slice(colon + 1) };
  return { user, password: await io.stdin.readSecret(prompt) };
}
