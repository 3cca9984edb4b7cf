import type { MethodDescriptor } from "../../wire/protobuf/index.ts";
import type { Step } from "../cluster/steps.ts";

export type Call = <Request, Response>(
  method: MethodDescriptor<Request, Response>,
  request: Request,
) => Promise<Response>;

export function step(text: string, run: () => Promise<unknown>): Step {
  return { text, run: () => run().then(() => undefined) };
}
