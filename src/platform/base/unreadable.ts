/** ext4, XFS and Btrfs report a failed checksum of their own as one of the last three. */
const codes: readonly unknown[] = ["ENOENT", "EIO", "EBADMSG", "EUCLEAN"];

/** Whether a read has failed because the file is missing or the medium is bad, and not for lack of a resource. */
export function isUnreadable(error: unknown): boolean {
  return error instanceof Error && "code" in error && codes.includes(error.code);
}
