// AWS signature version 4, for S3 and compatible servers.
import aws4 from "aws4";

export interface S3Credentials {
  readonly accessKey: string;
  readonly secretKey: string;
  /** Set for temporary credentials. */
  readonly sessionToken: string | undefined;
}

interface RequestToSign {
  readonly method: string;
  readonly host: string;
  /** Not percent-encoded. */
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

/** Returns all headers of the request, and its encoded path with the query. */
export function signRequest(
  { method, host, path, query, headers, body }: RequestToSign,
  { credentials, region, now }: { readonly credentials: S3Credentials; readonly region: string; readonly now: Date },
): { readonly path: string; readonly headers: Record<string, string> } {
  const { accessKey: accessKeyId, secretKey: secretAccessKey, sessionToken } = credentials;
  const search = new URLSearchParams(query);
  search.sort();
  const request = {
    ...{ service: "s3", region, method, host },
    path: encodePath(path) + (search.size === 0 ? "" : `?${search}`),
    headers: { ...headers, "x-amz-date": now.toISOString().replace(/[-:]|\.\d+/g, "") },
    ...(body.length > 0 && { body }),
    // Proxies may drop or change the length.
    extraHeadersToIgnore: { "content-length": true },
  };
  const signed = aws4.sign(request, { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) });
  return { path: signed.path!, headers: signed.headers as Record<string, string> };
}

/** Sends the path in the form that is signed, because some servers do not normalize it. Slashes are not escaped. */
function encodePath(path: string): string {
  return path
    .split("/")
    .map(encodeURIComponent)
    .join("/")
    .replace(/[!'()*]/g, escapeCharacter);
}

function escapeCharacter(character: string): string {
  return `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
}
