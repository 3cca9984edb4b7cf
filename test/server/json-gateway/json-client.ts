// Requests to the JSON gateway of either server, as text.

/** Status, body, and the header that the gateway itself sets. */
export interface JsonResponse {
  readonly status: number;
  readonly type: string | null;
  readonly body: string;
}

export interface JsonRequest {
  readonly path: string;
  readonly body: string | Buffer;
  readonly headers?: Readonly<Record<string, string>>;
  readonly method?: string;
}

const responseWithinMs = 20_000;

export async function requestJson(
  endpoint: string,
  { path, body, headers = {}, method = "POST" }: JsonRequest,
): Promise<JsonResponse> {
  const response = await fetch(`http://${endpoint}${path}`, {
    method,
    headers: { "Content-Type": "application/x-www-form-urlencoded", ...headers },
    ...(method === "POST" && { body: typeof body === "string" ? body : new Uint8Array(body) }),
    signal: AbortSignal.timeout(responseWithinMs),
  });
  return { status: response.status, type: response.headers.get("Content-Type"), body: await response.text() };
}

/**
 * Depending on the build, protojson may write a space after commas, and a normal or non-breaking space after "proto:".
 */
export function normalizeSpaces({ status, type, body }: JsonResponse): JsonResponse {
  return { status, type, body: body.replaceAll(/, (?=["{[\d])/g, ",").replaceAll("proto:\u00a0", "proto: ") };
}
