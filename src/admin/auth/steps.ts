import type { MethodDescriptor } from "../../wire/protobuf/index.ts";
import type { Step } from "../cluster/steps.ts";

export type Call = <Request, Response>(
  method: MethodDescriptor<Request, Response>,
  request: Request,
) => Promise<Response>;

/**
 * The changes of a role or a user. All additions of a file run before any removal, so a client keeps the access that it
 * has before and after, even if that moves to another role.
 */
export interface Changes {
  readonly additions: readonly Step[];
  readonly removals: readonly Step[];
}

export function step(text: string, run: () => Promise<unknown>): Step {
  return { text, run: () => run().then(() => undefined) };
}
