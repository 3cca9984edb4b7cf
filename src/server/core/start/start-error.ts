/** The data directory cannot be used for a start. One line for the operator; nothing was changed. */
export class StartError extends Error {
  override readonly name = "StartError";
}
