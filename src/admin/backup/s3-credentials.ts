// Reads the credentials for a bucket from an AWS shared credentials file:
//
//   [default]
//   aws_access_key_id = ...
//   aws_secret_access_key = ...
//   aws_session_token = ...       only for temporary credentials
//
// The section header is optional. Errors never quote the file: any line of it may be a secret.
import { readFile, stat } from "node:fs/promises";
import { parse as parseIni } from "ini";
import { decodeFileText } from "../../platform/config/index.ts";
import type { S3Credentials } from "./s3-signature.ts";

/** All values of each key, in file order. Not all are strings, since `ini` converts "true", "false" and "null". */
type Profile = Readonly<Record<string, readonly unknown[] | undefined>>;

/** @throws {Error} if the file is unreadable, accessible to all users, or lacks the profile or a key */
export async function readS3Credentials(path: string, profile?: string): Promise<S3Credentials> {
  const text = decodeFileText(await readFile(path));
  if (text.includes("\0")) throw new Error(`${path} contains zero bytes; save it as UTF-8`);
  if (((await stat(path)).mode & 0o007) !== 0) {
    throw new Error(`${path} is accessible to all users; run chmod o= ${path}`);
  }
  return parseS3Credentials(text, { path, profile });
}

interface Source {
  /** The path of the file, for error messages. */
  readonly path: string;
  /** The value of `AWS_PROFILE`. */
  readonly profile?: string | undefined;
}

/** @throws {Error} if the profile or a key is missing */
export function parseS3Credentials(text: string, source: Source): S3Credentials {
  const { name, keys } = selectProfile(text, source);
  const optional = (key: string): string | undefined => keys[key]?.map(String).find((value) => value !== "");
  const required = (key: string): string => {
    const value = optional(key);
    if (value !== undefined) return value;
    throw new Error(`${key} is missing from ${name === undefined ? "" : `profile [${name}] in `}${source.path}`);
  };
  return {
    accessKey: required("aws_access_key_id"),
    secretKey: required("aws_secret_access_key"),
    sessionToken: optional("aws_session_token"),
  };
}

/**
 * A file without sections is a single profile, whatever `AWS_PROFILE` says. Otherwise the order is: the requested
 * profile; if none is requested, keys before the first section, `[default]`, or the first profile.
 */
function selectProfile(text: string, { path, profile }: Source): { readonly name?: string; readonly keys: Profile } {
  const entries = Object.entries(
    parseIni(
      text
        .split(/[\r\n]+/)
        .map(escapeLine)
        .join("\n"),
    ),
  );
  const unnamed: Profile = Object.fromEntries(entries.filter(([, value]) => Array.isArray(value)));
  const profiles = new Map<string, Profile>(
    entries.filter(([, value]) => !Array.isArray(value)).map(([section, keys]) => [section.slice(1), keys]),
  );
  if (profiles.size === 0 || (profile === undefined && "aws_access_key_id" in unnamed)) return { keys: unnamed };
  const name = profile ?? (profiles.has("default") ? "default" : [...profiles.keys()][0]!);
  const keys = profiles.get(name);
  if (keys !== undefined) return { name, keys };
  throw new Error(`${path} has no profile [${name}], which AWS_PROFILE selects`);
}

/**
 * Rewrites a line so that `ini` reads it as AWS's tools do. Left alone, `ini` nests sections at dots, cuts values at
 * any `;` or `#`, interprets backslashes, and misses a header that is indented or followed by a comment.
 */
function escapeLine(raw: string): string {
  // This also removes a byte order mark.
  const line = raw.trim();
  const section = /^\[([^\]]*)\]/.exec(line)?.[1]?.trim();
  // The prefix keeps section names apart from keys, which share one object with them.
  if (section !== undefined) return `[${JSON.stringify(`:${section.replaceAll(".", "\\.")}`)}]`;
  // A comment after a value must follow whitespace.
  const [, key, value] = /^(?:export\s+)?(\w+)\s*=\s*(.*?)(?:\s+[;#].*)?$/.exec(line) ?? [];
  // Files that are also sourced by a shell quote their values. AWS's SDK for Go removes these quotes too.
  const bare = value?.replace(/^(["'])(.*)\1$/, "$2");
  // With "[]" a repeated key keeps all its values, so that the first one applies.
  return key === undefined ? "" : `${key.toLowerCase()}[]=${JSON.stringify(bare)}`;
}
