// The links and anchors of a Markdown page, as GitHub renders it.
import GithubSlugger from "github-slugger";
import { marked, type Token } from "marked";

export interface Page {
  /** Targets of links and images. */
  readonly links: readonly string[];
  readonly anchors: readonly string[];
}

export function parsePage(text: string): Page {
  const tokens: Token[] = [];
  void marked.walkTokens(marked.lexer(text), (token) => void tokens.push(token));
  const slugger = new GithubSlugger();
  return {
    links: tokens.flatMap((token) => (isLink(token) ? [token.href as string] : [])),
    anchors: tokens.flatMap((token) => (token.type === "heading" ? [slugger.slug(token.text)] : [])),
  };
}

/** A bare URL is an example, not a reference. */
function isLink(token: Token): token is Token & { href: string } {
  return token.type === "image" || (token.type === "link" && token.raw.startsWith("["));
}
