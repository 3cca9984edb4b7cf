import assert from "node:assert/strict";
import { chmod, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { parseS3Credentials, readS3Credentials } from "./s3-credentials.ts";
import { parseCopySettings } from "./settings.ts";

const parse = (text: string, profile?: string) => parseS3Credentials(text, { path: "keys", profile });
const keys = (id: string, secret = `${id}-secret`) => `aws_access_key_id = ${id}\naws_secret_access_key=${secret}\n`;

test("a file without sections is read regardless of the profile", () => {
  const expected = { accessKey: "a", secretKey: "a-secret", sessionToken: undefined };
  assert.deepEqual(parse(keys("a")), expected);
  assert.deepEqual(parse(keys("a"), "other"), expected);
  assert.deepEqual(parse("  AWS_ACCESS_KEY_ID=a\n\tAWS_SECRET_ACCESS_KEY = a-secret  "), expected);
  assert.deepEqual(parse(keys("a") + keys("b")), expected);
});

test("the requested profile is used, or else the default or the only one", () => {
  const text = `[first]\n${keys("f")}aws_session_token = t==\n[default]\n${keys("d")}`;
  assert.deepEqual(parse(text), { accessKey: "d", secretKey: "d-secret", sessionToken: undefined });
  assert.deepEqual(parse(text, "first"), { accessKey: "f", secretKey: "f-secret", sessionToken: "t==" });
  assert.equal(parse(`[backup]\n${keys("b")}`).accessKey, "b");
  assert.equal(parse(keys("top") + text).accessKey, "top");
  assert.equal(parse(keys("top") + text, "first").accessKey, "f");
});

test("profile names are literal", () => {
  const names = ["a", "a.b", "a.b.c", ".", "x#y;z", "two words", "__proto__", "aws_access_key_id", "true"];
  const text = names.map((name, n) => `  [ ${name} ] # comment\n${keys(`id${n}`)}`).join("");
  for (const [n, name] of names.entries()) assert.equal(parse(text, name).accessKey, `id${n}`, name);
});

test("values are literal, up to a comment after whitespace", () => {
  for (const secret of ["a;b#c", "#a", "a\\\\b\\;", '"a', "a'b'", "a+/b==", "true", "null", "007"]) {
    assert.equal(parse(keys("a", secret)).secretKey, secret);
    assert.equal(parse(keys("a", `${secret} ; comment`)).secretKey, secret);
  }
});

test("a byte order mark, CRLF and comment lines are ignored", () => {
  const text = `\ufeff[default]\n# aws_access_key_id = old\n; [other]\n${keys("d")}[other]\n${keys("o")}`;
  assert.equal(parse(text.replaceAll("\n", "\r\n")).secretKey, "d-secret");
  assert.equal(parse(`\ufeff${keys("a")}`).accessKey, "a");
});

test("without AWS_PROFILE and [default], the first profile applies", () => {
  assert.equal(parse(`[a]\n${keys("a")}[b]\n${keys("b")}`).accessKey, "a");
});

test("errors name the missing profile or key, and nothing from the file's values", () => {
  const text = `[a]\n${keys("a")}[b]\naws_secret_access_key = hidden\n[c]\n${keys("c", "")}hidden\n`;
  const cases = [
    [text, "constructor", "keys has no profile [constructor], which AWS_PROFILE selects"],
    [text, "b", "aws_access_key_id is missing from profile [b] in keys"],
    [text, "c", "aws_secret_access_key is missing from profile [c] in keys"],
    ["hidden", undefined, "aws_access_key_id is missing from keys"],
  ] as const;
  for (const [file, profile, message] of cases) assert.throws(() => parse(file, profile), { message });
});

test("a file that other users can access is rejected", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "etcd-credentials-"));
  t.after(() => rm(directory, { recursive: true }));
  const path = join(directory, "credentials");
  await writeFile(path, `[default]\n${keys("d")}[backup]\n${keys("b")}`, { mode: 0o600 });
  assert.equal((await readS3Credentials(path, "backup")).accessKey, "b");
  await chmod(path, 0o604);
  await assert.rejects(readS3Credentials(path), /is accessible to all users; run chmod o= /);
});

test("the environment selects the profile and the systemd credential", () => {
  const values: Record<string, string> = { "copy-to": "https://s3.test/bucket", "copy-style": "path" };
  const read = (env: Record<string, string>) => parseCopySettings((name) => values[name] ?? "", env)!;
  const { profile, credentialsFile } = read({ AWS_PROFILE: "backup", CREDENTIALS_DIRECTORY: "/run/c" });
  assert.deepEqual([profile, credentialsFile], ["backup", "/run/c/backup-copy"]);
  assert.equal(read({ AWS_PROFILE: "" }).profile, undefined);
});

test("a file may be in UTF-16, and have the lines of a shell", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "credentials-"));
  t.after(() => rm(directory, { recursive: true }));
  const path = join(directory, "keys");
  const text = "\ufeffexport AWS_ACCESS_KEY_ID=a\r\nexport AWS_SECRET_ACCESS_KEY=b\r\n";
  await writeFile(path, text, { encoding: "utf16le", mode: 0o600 });
  assert.deepEqual(await readS3Credentials(path), { accessKey: "a", secretKey: "b", sessionToken: undefined });
});

test("quotes around a value are not part of it", () => {
  const text = `${keys('"a"', "'b#c' # comment")}aws_session_token = ""\n`;
  assert.deepEqual(parse(text), { accessKey: "a", secretKey: "b#c", sessionToken: undefined });
});
