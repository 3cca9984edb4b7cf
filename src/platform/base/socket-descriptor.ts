/** The file descriptor of a plain or TLS socket, or of one that an I/O thread owns; undefined once it is closed. */
export function findDescriptor(socket: {
  readonly destroyed: boolean;
  readonly descriptor?: number | undefined;
  readonly _handle?: { readonly fd?: number } | null;
}): number | undefined {
  return socket.destroyed ? undefined : (socket.descriptor ?? socket._handle?.fd);
}
