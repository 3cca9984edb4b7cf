import { useState } from "preact/hooks";
import { useApp } from "./app.ts";
import { Button, Dialog, Failure, Field } from "./widgets.tsx";

interface LoginDialogProps {
  /** @throws if the server rejects the credentials */
  readonly logIn: (name: string, password: string) => Promise<void>;
  readonly onClose: () => void;
}

export function LoginDialog({ logIn, onClose }: LoginDialogProps) {
  const { t, user = "" } = useApp();
  const [name, setName] = useState(user);
  const [password, setPassword] = useState("");
  const [error, setError] = useState<unknown>();
  const [isBusy, setBusy] = useState(false);
  const submit = async () => {
    setBusy(true);
    setError(undefined);
    try {
      await logIn(name, password);
    } catch (error) {
      setError(error);
      setBusy(false);
    }
  };
  return (
    <Dialog title={t.logIn} onClose={onClose}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          submit();
        }}
      >
        <p>{t.logInHint}</p>
        <Field label={t.userName} value={name} onInput={setName} autoComplete="username" hasFocus />
        <Field
          label={t.password}
          type="password"
          value={password}
          onInput={setPassword}
          autoComplete="current-password"
        />
        <Failure error={error} />
        <footer>
          <Button type="submit" kind="main" disabled={name === "" || isBusy}>
            {t.logIn}
          </Button>
          <Button onClick={onClose}>{t.cancel}</Button>
        </footer>
      </form>
    </Dialog>
  );
}
