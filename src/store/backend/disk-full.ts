/** The system's messages for ENOSPC and EDQUOT: LevelDB passes on only the text. */
const fullDiskText = /No space left on device|Disk quota exceeded/;

/** Whether a database error, or its cause, is that the disk is full. */
export function isDiskFull(error: unknown): boolean {
  for (let cause = error; cause instanceof Error; cause = cause.cause) {
    if (fullDiskText.test(cause.message)) return true;
    if ("code" in cause && (cause.code === "ENOSPC" || cause.code === "EDQUOT")) return true;
  }
  return false;
}
