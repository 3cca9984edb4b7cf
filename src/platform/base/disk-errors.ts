// Classifies the errors of file I/O by their number. Node has no name for several of them: its `code` for EDQUOT is
// "Unknown system error -122". The numbers are those of Linux on x64 and arm64.

type DiskErrorKind = "missing" | "full" | "unreadable";

/** LevelDB passes on only the text of strerror(3). */
const diskErrors: readonly { readonly errno: number; readonly kind: DiskErrorKind; readonly text: string }[] = [
  { errno: 2, kind: "missing", text: "No such file or directory" },
  { errno: 28, kind: "full", text: "No space left on device" },
  { errno: 122, kind: "full", text: "Disk quota exceeded" },
  { errno: 5, kind: "unreadable", text: "Input/output error" },
  // With O_DIRECT, a medium error is ENODATA, and a failed integrity check of the device is EILSEQ.
  { errno: 61, kind: "unreadable", text: "No data available" },
  { errno: 84, kind: "unreadable", text: "Invalid or incomplete multibyte or wide character" },
  // File systems report a failure of their own checksums as EBADE, EBADMSG or EUCLEAN.
  { errno: 52, kind: "unreadable", text: "Invalid exchange" },
  { errno: 74, kind: "unreadable", text: "Bad message" },
  { errno: 117, kind: "unreadable", text: "Structure needs cleaning" },
];

/** Returns undefined for an error that says nothing about the disk, such as a lack of descriptors or of permission. */
function classify(error: unknown): DiskErrorKind | undefined {
  if (!(error instanceof Error)) return undefined;
  const { errno, message, cause } = error as NodeJS.ErrnoException;
  if (errno !== undefined) return diskErrors.find((known) => known.errno === Math.abs(errno))?.kind;
  return diskErrors.find(({ text }) => message.endsWith(`: ${text}`))?.kind ?? classify(cause);
}

/** Whether the error, or its cause, is that the disk or a quota is full. */
export function isDiskFull(error: unknown): boolean {
  return classify(error) === "full";
}

/** Whether the error, or its cause, is that the medium or the file system could not supply the bytes. */
export function isUnreadable(error: unknown): boolean {
  return classify(error) === "unreadable";
}

export function isMissingFile(error: unknown): boolean {
  return classify(error) === "missing";
}
