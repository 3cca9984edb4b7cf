// Redacts secrets from text. Core files, logs and the process list can be read by other users and programs.

const mask = "***";

/**
 * Matches the user and password of a URL. They end at the "@" before the path, or at the last "@" if the password
 * contains characters that should have been escaped. `http://host:2379/a@b` does not match.
 */
const credentialsInUrl = /:\/\/(?:[^\s"/?#]*|[^\s"/?#:]*:(?!\d+(?:[/?#,]|$))(?:(?!:\/\/)[^\s"])*)@/g;

/** Credentials in an endpoint without a scheme. The match is bounded, as clients control the logged text. */
const credentialsOfHost = /(?<![^\s"[(=,])[^\s"/:@[(=,]{1,64}:[^\s"/@,]{1,256}@(?=[\w.-]{1,256}:\d)/g;

/** The text without the credentials in its URLs: `https://***@host:2379`. */
export function redactCredentials(text: string): string {
  if (!text.includes("@")) return text;
  return text.replace(credentialsInUrl, `://${mask}@`).replace(credentialsOfHost, `${mask}@`);
}

/**
 * Flags that carry secrets in any of the programs: `--password`, `--discovery-password`, `--auth-jwt-token`, and
 * `--user`, whose value may be `name:password`.
 */
const secretFlag = /(?:^|-)(?:user|jwt-token|(?<!^no-)password)$/;

function mayBeSecret(flag: string): boolean {
  return secretFlag.test(flag);
}

/** @param flag the name of the flag, without leading dashes */
export function redactFlagValue(flag: string, value: string): string {
  if (!mayBeSecret(flag)) return redactCredentials(value);
  return flag.endsWith("user") ? redactUser(value) : value && mask;
}

function redactUser(value: string): string {
  return value.replace(/:.+/s, `:${mask}`);
}

/** Redacts a command line (without the program name) so that it can be shown to others. */
export function redactArguments(given: readonly string[]): string[] {
  let awaited: string | undefined;
  const words: string[] = [];
  return given.map((argument) => {
    if (awaited !== undefined) {
      const shown = redactFlagValue(awaited, argument);
      awaited = undefined;
      return shown;
    }
    const [, dashes, flag, value] = /^(--?)([^=]+)(?:=(.*))?$/s.exec(argument) ?? [];
    if (flag === undefined) {
      // etcdctl user add <name>:<password>
      const isNewUser = words.includes("user") && words.includes("add");
      words.push(argument);
      return isNewUser ? redactUser(argument) : redactCredentials(argument);
    }
    if (value !== undefined) return `${dashes}${flag}=${redactFlagValue(flag, value)}`;
    if (mayBeSecret(flag)) awaited = flag;
    return argument;
  });
}
