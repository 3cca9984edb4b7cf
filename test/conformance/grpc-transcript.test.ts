import { readFileSync } from "node:fs";
import { test } from "node:test";
import { grpcRecordingFile, grpcTranscript } from "./grpc-transcript.ts";
import { assertSameTranscript } from "./same-transcript.ts";

/** A transaction with a put that can fail, and an error of the checks before it is applied. */
const failedCheck =
  /^(> Txn .*"request_put":\{[^}]*"(?:lease|ignore_value|ignore_lease)".*\n< error) .*(?:not found|compacted|future revision)$/gm;

/** See the known differences: of several errors in a transaction, 3.7 may return another one. */
function withoutErrorOrder(transcript: string): string {
  return transcript.replace(failedCheck, "$1 <failed check>");
}

test("fixed sequences of requests get the responses and watch events of upstream etcd 3.7.5", async () => {
  const recorded = readFileSync(grpcRecordingFile, "utf8");
  assertSameTranscript(withoutErrorOrder(await grpcTranscript("appliance")), withoutErrorOrder(recorded));
});
