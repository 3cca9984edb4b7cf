// The header's user, with the buttons to log in and out.
import { useState } from "preact/hooks";
import { countDrafts } from "./keys/drafts.ts";
import { useApp } from "./ui/app.ts";
import type { Session } from "./ui/session.ts";
import { Button, Dialog } from "./ui/widgets.tsx";

export function Account({ session }: { readonly session: Session }) {
  const { t, format, user, host } = useApp();
  const [isConfirming, setConfirming] = useState(false);
  const { logOut, promptForLogin, isLoginDeclined } = session;
  return (
    <>
      {user === undefined ? <span class="faint nowrap">{t.noLogin}</span> : <span class="user">{user}</span>}
      {session.cancelLogin === undefined && (isLoginDeclined || (host.needsLogin && user === undefined)) && (
        <Button kind="main" onClick={promptForLogin}>
          {t.logIn}
        </Button>
      )}
      {session.user !== undefined && (
        <Button kind="quiet" onClick={() => (countDrafts() > 0 ? setConfirming(true) : logOut())}>
          {t.logOut}
        </Button>
      )}
      {isConfirming && (
        <Dialog title={t.logOut} onClose={() => setConfirming(false)}>
          <p>{t.logOutDiscards(countDrafts(), format.number(countDrafts()))}</p>
          <footer>
            <Button kind="danger" onClick={logOut}>
              {t.discardAndLogOut}
            </Button>
            <Button onClick={() => setConfirming(false)}>{t.cancel}</Button>
          </footer>
        </Dialog>
      )}
    </>
  );
}
