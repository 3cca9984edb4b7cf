// --advertise-client-urls for the member lists of the JSON gateway and the v2 API.

export function isMemberList(path: string): boolean {
  return /^\/(v3(beta|alpha)?\/cluster\/member\/list|v2\/(members\/?|machines))$/.test(path);
}

/** The JSON is edited as text, because parsing it would round member IDs that are written as numbers. */
export function replaceClientUrls(body: string, urls: readonly string[]): string {
  if (!body.startsWith("{")) return urls.join(", ");
  const list = /("clientURLs":\s*)\[(?:\s*"(?:[^"\\]|\\.)*"\s*,?)+\]/g;
  return body.replace(list, (_, name: string) => name + JSON.stringify(urls));
}
