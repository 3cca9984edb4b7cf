import { useState } from "preact/hooks";
import type { ByteText } from "../model/bytes.ts";
import { parseBytes, showBytes } from "../model/escapes.ts";
import { useApp } from "../ui/app.ts";
import { goTo } from "../ui/route.ts";
import { Button, Dialog, Field } from "../ui/widgets.tsx";

interface KeyFieldProps {
  readonly label: string;
  readonly text: string;
  readonly onInput: (text: string) => void;
  readonly hasFocus?: boolean;
}

/** Undefined if an escape sequence is invalid. */
export function readKeyText(text: string): ByteText | undefined {
  const parsed = parseBytes(text);
  return parsed.kind === "bytes" ? parsed.bytes : undefined;
}

export function KeyField({ label, text, onInput, hasFocus = false }: KeyFieldProps) {
  const { t } = useApp();
  const isInvalid = readKeyText(text) === undefined;
  return (
    <Field
      label={label}
      value={text}
      onInput={onInput}
      hint={t.keyHint}
      error={isInvalid ? t.invalidEscape : undefined}
      isCode
      hasFocus={hasFocus}
    />
  );
}

/** The key is created when its value is saved. */
export function NewKeyDialog({ prefix, onClose }: { prefix: ByteText; onClose: () => void }) {
  const { t } = useApp();
  const [text, setText] = useState(showBytes(prefix));
  const key = readKeyText(text);
  return (
    <Dialog title={t.newKey} onClose={onClose}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          if (!key) return;
          onClose();
          goTo("keys", { kind: "key", bytes: key });
        }}
      >
        <KeyField label={t.keyName} text={text} onInput={setText} hasFocus />
        <footer>
          <Button type="submit" kind="main" disabled={!key}>
            {t.writeValue}
          </Button>
          <Button onClick={onClose}>{t.cancel}</Button>
        </footer>
      </form>
    </Dialog>
  );
}
