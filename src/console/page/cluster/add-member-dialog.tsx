import { useState } from "preact/hooks";
import { useApp } from "../ui/app.ts";
import { Button, Check, Command, Dialog, Failure, Field, Note } from "../ui/widgets.tsx";
import { addCommand, addMember } from "./actions.ts";

interface AddMemberDialogProps {
  readonly onClose: () => void;
}

function splitUrls(text: string): readonly string[] {
  return text.split(/[\s,]+/).filter((url) => url !== "");
}

export function AddMemberDialog({ onClose }: AddMemberDialogProps) {
  const { gateway, t, host } = useApp();
  const [name, setName] = useState("");
  const [urls, setUrls] = useState("");
  const [isLearner, setLearner] = useState(true);
  const [error, setError] = useState<unknown>();
  const [isAdded, setAdded] = useState(false);
  const peerUrls = splitUrls(urls);
  const isValid = peerUrls.every((url) => /^https?:\/\/[^/]+:\d+$/.test(url));
  const member = { name, peerUrls, isLearner };
  const run = async () => {
    setError(undefined);
    try {
      await addMember(gateway, member);
      setAdded(true);
    } catch (error) {
      setError(error);
    }
  };
  return (
    <Dialog title={t.addMember} onClose={onClose}>
      {isAdded ? (
        <Note kind="good">{t.memberAdded}</Note>
      ) : (
        <form
          onSubmit={(event) => {
            event.preventDefault();
            if (isValid && peerUrls.length > 0) run();
          }}
        >
          <Field label={t.memberName} value={name} onInput={setName} hint={t.memberNameHint} hasFocus />
          <Field
            label={t.peerUrls}
            value={urls}
            onInput={setUrls}
            placeholder="https://10.0.0.4:2380"
            error={isValid ? undefined : t.invalidUrl}
            isCode
          />
          <Check label={t.asLearner} isOn={isLearner} onChange={setLearner} />
          <Command>{addCommand(member, host.command)}</Command>
          <Failure error={error} />
          <footer>
            <Button type="submit" kind="main" disabled={!isValid || peerUrls.length === 0}>
              {t.add}
            </Button>
            <Button onClick={onClose}>{t.cancel}</Button>
          </footer>
        </form>
      )}
    </Dialog>
  );
}
