/** Words of a proto name: a run of capitals is one word, with a plural s: peerURLs is peer + URLs. */
const word = /[A-Z]+s?(?![a-z])|[A-Z]?[a-z0-9]+/g;

function capitalise(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** `range_end` → `rangeEnd`, `peerURLs` → `peerUrls`, `member_ID` → `memberId`, `TTL` → `ttl`. */
export function camelCase(protoName: string): string {
  const words = (protoName.match(word) ?? []).map((w) => w.toLowerCase());
  return words.map((w, i) => (i === 0 ? w : capitalise(w))).join("");
}

/** Type names are kept, except that they begin with a capital. */
export function messageName(protoName: string): string {
  return capitalise(protoName);
}

/**
 * A nested enum with two words or more keeps its name (`SortOrder`); others get their message's as prefix
 * (`PermissionType`).
 */
export function enumName(protoName: string, parent: string | undefined): string {
  const words = protoName.match(word) ?? [];
  return parent === undefined || words.length > 1 ? protoName : parent + protoName;
}
