/** A run violated a rule that correct clusters keep. */
export class SimulationFailure extends Error {
  override readonly name = "SimulationFailure";
  readonly check: string;

  constructor(check: string, detail: string) {
    super(`${check}: ${detail}`);
    this.check = check;
  }
}

export function asFailure(error: unknown): SimulationFailure {
  if (error instanceof SimulationFailure) return error;
  const detail = error instanceof Error ? (error.stack ?? error.message) : String(error);
  return new SimulationFailure("no unexpected errors", detail);
}
