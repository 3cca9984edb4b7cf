// Views of a value's bytes. Opening a view never changes the bytes. A view hides only what it can put back after an
// edit: the carriage returns of a text in which every line has one, or the lack of white space in JSON.
import { type ByteText, fromHex, fromText, toHex, toText } from "./bytes.ts";
import { compactJson, findJsonError, prettyPrintJson } from "./json-layout.ts";

export type Format = "text" | "json" | "yaml" | "hex" | "kubernetes";

const kubernetesMark = "k8s\0";

/** Larger values are not parsed to detect whether they are JSON. */
const guessedBytesMax = 4 * 1024 * 1024;

/** Formats in which the value can be shown, the most informative first. */
export function detectFormats(value: ByteText, key: string): readonly Format[] {
  if (value.startsWith(kubernetesMark)) return ["kubernetes", "hex"];
  const text = toText(value);
  if (text === undefined || hasControls(text)) return text === undefined ? ["hex"] : ["hex", "text"];
  if (/\.ya?ml$/i.test(key)) return ["yaml", "text", "json", "hex"];
  if (/^\s*[[{]/.test(text) && text.length <= guessedBytesMax && findJsonError(text) === undefined) {
    return ["json", "text", "yaml", "hex"];
  }
  if (/^(---|[\w.-]+:)(\s|$)/.test(text) && text.includes("\n")) return ["yaml", "text", "json", "hex"];
  return ["text", "json", "yaml", "hex"];
}

/** Such bytes are valid UTF-8, but rarely meant as text. */
function hasControls(text: string): boolean {
  return /[^\P{Cc}\t\n\r]/u.test(text);
}

export interface View {
  readonly format: Exclude<Format, "kubernetes">;
  /** How the text stands for bytes. It is fixed when the view opens, so that an edit cannot reinterpret the rest. */
  readonly encoding: "hex" | "utf8" | "crlf" | "compactJson";
  readonly text: string;
  /** Undefined while the text is not valid hex. */
  readonly value: ByteText | undefined;
}

/** Whether every line ends with "\r\n", in which case the "\r" can be hidden. */
function isWindowsText(text: string): boolean {
  return text.includes("\r\n") && !/(^|[^\r])\n|\r(?!\n)/.test(text);
}

function isCompactJson(text: string): boolean {
  return findJsonError(text) === undefined && compactJson(text) === text;
}

/** Bytes that are not UTF-8 open as hex, whatever the format. */
export function openView(value: ByteText, format: Format): View {
  const text = toText(value);
  if (text === undefined || format === "hex" || format === "kubernetes") {
    return { format: "hex", encoding: "hex", text: toHex(value), value };
  }
  if (isWindowsText(text)) return { format, encoding: "crlf", text: text.replaceAll("\r\n", "\n"), value };
  const pretty = format === "json" && isCompactJson(text) ? prettyPrintJson(text) : text;
  return { format, encoding: pretty === text ? "utf8" : "compactJson", text: pretty, value };
}

const encoders: Readonly<Record<View["encoding"], (text: string) => ByteText | undefined>> = {
  hex: fromHex,
  utf8: fromText,
  // A pasted line may have its carriage return already.
  crlf: (text) => fromText(text.replace(/\r?\n/g, "\r\n")),
  // In invalid JSON, white space cannot be told from content.
  compactJson: (text) => fromText(findJsonError(text) === undefined ? compactJson(text) : text),
};

export function editView(view: View, text: string): View {
  return { ...view, text, value: encoders[view.encoding](text) };
}

/** Two values in one notation, so that the texts differ if the bytes do. */
export function comparableTexts(values: readonly [ByteText, ByteText], format: Format): readonly [string, string] {
  const [before, after] = values.map(toText);
  if (before === undefined || after === undefined || format === "hex" || format === "kubernetes") {
    return [toHex(values[0]), toHex(values[1])];
  }
  const isCompact = format === "json" && [before, after].every((text) => text === "" || isCompactJson(text));
  return isCompact ? [prettyPrintJson(before), prettyPrintJson(after)] : [before, after];
}
