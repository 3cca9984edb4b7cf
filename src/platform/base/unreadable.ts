/** ext4, XFS and Btrfs report a failure of their own checksums as EIO, EBADMSG or EUCLEAN. */
const codes: readonly unknown[] = ["ENOENT", "EIO", "EBADMSG", "EUCLEAN"];

/** Whether a read has failed because the file is missing or the medium is bad, and not for lack of a resource. */
export function isUnreadable(error: unknown): boolean {
  return error instanceof Error && "code" in error && codes.includes(error.code);
}
