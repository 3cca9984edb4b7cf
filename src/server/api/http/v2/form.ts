// Query and form, as Go's net/http reads them: with its errors, and with the body's values first.
import { V2Error } from "../../../../store/v2store/index.ts";
import { type HttpRequest, readBody } from "../../../../wire/http/index.ts";
import { formFieldsMax } from "./limits.ts";

const formType = "application/x-www-form-urlencoded";
const methodsWithForm = new Set(["POST", "PUT", "PATCH"]);

/** The first value of each field. */
export type Form = ReadonlyMap<string, string>;

/** @throws {V2Error} invalidForm */
export async function readForm(request: HttpRequest, bytesMax: number): Promise<Form> {
  const form = new Map<string, string>();
  const failures: string[] = [];
  if (methodsWithForm.has(request.method) && parseMediaType(request, failures) === formType) {
    const body = await readBody(request, bytesMax);
    if (body === undefined) failures.push("http: POST too large");
    else parse(body, form, failures);
  }
  if (failures.length === 0) parse(Buffer.from(request.rawQuery), form, failures);
  if (failures[0] !== undefined) throw new V2Error("invalidForm", failures[0]);
  return form;
}

const mediaType = /^\s*([^\s/;]+)(?:\/([^\s/;]*))?\s*(.*)$/s;

function parseMediaType({ headers }: HttpRequest, failures: string[]): string | undefined {
  const sent = headers.get("content-type") ?? "";
  if (sent === "") return undefined;
  const [type = "", rest] = sent.split(";", 1)[0]!.trim().split("/", 2) as [string?, string?];
  if (!mediaType.test(sent)) failures.push("mime: no media type");
  else if (rest === "") failures.push("mime: expected token after slash");
  return `${type}/${rest ?? ""}`.toLowerCase();
}

const ampersand = "&".charCodeAt(0);
const equals = "=".charCodeAt(0);
const semicolon = ";".charCodeAt(0);
const percent = "%".charCodeAt(0);
const plus = "+".charCodeAt(0);
const space = " ".charCodeAt(0);

/** Adds the fields of `text` that `form` does not have yet. Errors go to `failures`, whose first is reported. */
function parse(text: Buffer, form: Map<string, string>, failures: string[]): void {
  for (let start = 0, fields = 0; start < text.length; fields++) {
    if (fields === formFieldsMax) {
      failures.unshift(`too many fields; expected at most ${formFieldsMax}`);
      return;
    }
    const found = text.indexOf(ampersand, start);
    const end = found < 0 ? text.length : found;
    const field = text.subarray(start, end);
    start = end + 1;
    if (field.length === 0) continue;
    if (field.includes(semicolon)) {
      failures.unshift("invalid semicolon separator in query");
      continue;
    }
    const middle = field.indexOf(equals);
    const name = unescaped(middle < 0 ? field : field.subarray(0, middle), failures);
    const value = middle < 0 ? "" : unescaped(field.subarray(middle + 1), failures);
    if (name !== undefined && value !== undefined && !form.has(name)) form.set(name, value);
  }
}

/** Decodes a form field. For an invalid percent escape, it adds an error to `failures` and returns undefined. */
function unescaped(text: Buffer, failures: string[]): string | undefined {
  if (!text.includes(percent) && !text.includes(plus)) return text.toString();
  const into = Buffer.allocUnsafe(text.length);
  let length = 0;
  for (let at = 0; at < text.length; at++) {
    const byte = text[at]!;
    if (byte !== percent) {
      into[length++] = byte === plus ? space : byte;
      continue;
    }
    const high = hexDigit(text[at + 1]);
    const low = hexDigit(text[at + 2]);
    if (high < 0 || low < 0) {
      failures.push(`invalid URL escape ${JSON.stringify(text.toString("utf8", at, at + 3))}`);
      return undefined;
    }
    into[length++] = 16 * high + low;
    at += 2;
  }
  return into.toString("utf8", 0, length);
}

/** -1 if the byte is not a hex digit. */
function hexDigit(byte: number | undefined): number {
  if (byte === undefined) return -1;
  if (byte >= 48 && byte <= 57) return byte - 48;
  const letter = byte | 32;
  return letter >= 97 && letter <= 102 ? letter - 87 : -1;
}
