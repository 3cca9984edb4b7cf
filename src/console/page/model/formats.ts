// Display and edit formats for values. Every format saves what was typed, and only adds highlighting and validation.
// JSON stored without white space is pretty-printed for reading and compacted again on saving.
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

/** Control characters that do not occur in text would be lost in a text editor. */
function hasControls(text: string): boolean {
  return /[^\P{Cc}\t\n\r]/u.test(text);
}

/** Converts a value to editable text and back. */
interface EditedForm {
  readonly text: string;
  readonly toValue: (text: string) => ByteText | undefined;
}

/** Whether every line ends with "\r\n", in which case the "\r" can be hidden. */
function isWindowsText(text: string): boolean {
  return text.includes("\r\n") && !/(^|[^\r])\n|\r(?!\n)/.test(text);
}

export function editedForm(value: ByteText, format: Format): EditedForm {
  if (format === "hex") return { text: toHex(value), toValue: fromHex };
  const stored = toText(value) ?? "";
  if (format === "json" && stored !== "" && findJsonError(stored) === undefined) {
    if (compactJson(stored) === stored) {
      return {
        text: prettyPrintJson(stored),
        toValue: (text) => fromText(findJsonError(text) === undefined ? compactJson(text) : text),
      };
    }
  }
  if (!isWindowsText(stored)) return { text: stored, toValue: fromText };
  return { text: stored.replace(/\r\n/g, "\n"), toValue: (text) => fromText(text.replace(/\n/g, "\r\n")) };
}

/** The most readable form of the value, for diffs. */
export function comparableText(value: ByteText, format: Format): string {
  return editedForm(value, toText(value) === undefined ? "hex" : format).text;
}
