// Access control for the console of an etcdctl with its own credentials. Sessions need its password, typed or from the
// printed link.
import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import { type Clock, sleep } from "../../../platform/base/index.ts";
import type { HttpRequest, HttpResponse } from "../../../wire/http/index.ts";
import { type ConsoleError, pageHeaders } from "../../index.ts";

/** Wrong passwords are rejected one at a time after this delay, to slow down guessing. */
const wrongPauseMs = 1_000;
/** Maximum number of delayed attempts. Further attempts are rejected immediately. */
const waitingMax = 100;
const formBytesMax = 4_096;

interface SessionsOptions {
  readonly password: string;
  /** The port is part of the cookie's name, because browsers send a cookie to all ports of a host. */
  readonly port: number;
  readonly clock: Clock;
}

export class Sessions {
  readonly #options: SessionsOptions;
  readonly #session = randomBytes(32).toString("base64url");
  #lastCheck = Promise.resolve(false);
  #waiting = 0;

  constructor(options: SessionsOptions) {
    this.#options = options;
  }

  /**
   * A request with the password in its URL always logs in again, so that the password is removed from the address bar.
   */
  isAuthenticated({ headers, query }: HttpRequest): boolean {
    if (query.has("password")) return false;
    const cookies = (headers.get("cookie") ?? "").split(/;\s*/);
    const prefix = `${this.#cookie}=`;
    const shown = cookies.find((cookie) => cookie.startsWith(prefix));
    return shown !== undefined && isEqual(shown.slice(prefix.length), this.#session);
  }

  /** Handles unauthenticated visitors: `/console/?password=...` and the form at `/console/`. */
  async logIn(request: HttpRequest): Promise<HttpResponse> {
    if (request.path !== "/console/") return unknownVisitor;
    const isForm = request.method === "POST";
    const given = isForm ? await formPassword(request) : request.query.get("password");
    if (given === null) return form(401, "");
    if (this.#waiting >= waitingMax) return form(429, "Too many attempts. Try again later.");
    return (await this.#checkInTurn(given)) ? this.#startSession(request) : form(401, "Wrong password.");
  }

  get #cookie(): string {
    return `etcd-console-${this.#options.port}`;
  }

  #startSession({ isTls, query }: HttpRequest): HttpResponse {
    const cookie = `${this.#cookie}=${this.#session}; Path=/; HttpOnly; SameSite=Strict`;
    const headers = { ...pageHeaders, "Set-Cookie": isTls ? `${cookie}; Secure` : cookie };
    if (!query.has("from-file")) {
      return { status: 303, headers: { ...headers, Location: "./" }, body: "" };
    }
    // A redirect would continue the navigation from the local file, for which browsers do not send a SameSite=Strict
    // cookie.
    return {
      status: 200,
      headers: { ...headers, "Cache-Control": "no-store", "Content-Type": "text/html" },
      body: '<!doctype html><meta http-equiv="refresh" content="0; url=./">',
    };
  }

  /** The right password waits for its turn too. Otherwise, any guess without a prompt reply would be known as wrong. */
  #checkInTurn(given: string): Promise<boolean> {
    const { password, clock } = this.#options;
    this.#waiting += 1;
    this.#lastCheck = this.#lastCheck.then(async () => {
      const isRight = isEqual(given, password);
      if (!isRight) await sleep(clock, wrongPauseMs);
      this.#waiting -= 1;
      return isRight;
    });
    return this.#lastCheck;
  }
}

/** Constant-time comparison. */
function isEqual(given: string, wanted: string): boolean {
  const digest = (text: string) => createHash("sha256").update(text).digest();
  return timingSafeEqual(digest(given), digest(wanted));
}

async function formPassword({ body }: HttpRequest): Promise<string> {
  let text = "";
  for await (const piece of body as AsyncIterable<Buffer>) {
    text += piece;
    if (text.length > formBytesMax) break;
  }
  return new URLSearchParams(text).get("password") ?? "";
}

const unknownVisitor: HttpResponse = {
  status: 401,
  headers: { ...pageHeaders, "Cache-Control": "no-store", "Content-Type": "application/json" },
  body: JSON.stringify({
    code: 16,
    message: "open the link that etcdctl console has printed",
    login: "visitor",
  } satisfies ConsoleError),
};

function form(status: number, text: string): HttpResponse {
  const policy = pageHeaders["Content-Security-Policy"].replace("form-action 'none'", "form-action 'self'");
  return {
    status,
    headers: {
      ...pageHeaders,
      "Content-Security-Policy": policy,
      "Cache-Control": "no-store",
      "Content-Type": "text/html; charset=utf-8",
    },
    body: `<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width">
<title>etcd console</title>
<h1>etcd console</h1>
<p>Open the link that <code>etcdctl console</code> has printed, or type the password in it.</p>
<form method="post" action="./">
<label>Password <input type="password" name="password" autocomplete="current-password" required autofocus></label>
<button>Continue</button>
</form>
<p role="alert">${text}</p>
</html>
`,
  };
}
