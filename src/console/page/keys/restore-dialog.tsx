// Restores keys to an earlier revision: deleted keys, and optionally modified ones.
import { useState } from "preact/hooks";
import { type ByteText, prefixEnd } from "../model/bytes.ts";
import { showBytes } from "../model/escapes.ts";
import { findDeletions } from "../model/history.ts";
import { planRestore } from "../model/transfer.ts";
import { useApp } from "../ui/app.ts";
import { Freshness, useLive } from "../ui/live.tsx";
import { Dialog, Field } from "../ui/widgets.tsx";
import { TransferForm } from "./transfer-form.tsx";

interface RestoreDialogProps {
  readonly prefix: ByteText;
  readonly onClose: () => void;
}

const deletionsShown = 20;

export function RestoreDialog({ prefix, onClose }: RestoreDialogProps) {
  const { gateway, t, format } = useApp();
  const [text, setText] = useState("");
  const range = { key: prefix, end: prefixEnd(prefix) };
  const deletions = useLive((gateway) => findDeletions(gateway, range), { everyMs: "once" });
  const isNumber = /^[1-9]\d{0,18}$/.test(text);
  const plan = () => planRestore(gateway, { range, revision: BigInt(text) });
  return (
    <Dialog title={t.restoreTitle} onClose={onClose}>
      <TransferForm plan={isNumber ? plan : undefined} inputs={[text]} actionLabel={t.restore} onClose={onClose}>
        <Field
          label={t.asOfRevision}
          value={text}
          onInput={setText}
          hint={t.restoreHint}
          error={text === "" || isNumber ? undefined : t.invalidRevision}
          isCode
          hasFocus
        />
        <h3>{t.lastDeletions}</h3>
        <Freshness of={deletions} />
        {deletions.value?.length === 0 && <p class="faint">{t.noDeletions}</p>}
        <ul class="deletions">
          {deletions.value?.slice(0, deletionsShown).map(({ revision, keys, example }) => (
            <li key={String(revision)}>
              <button type="button" onClick={() => setText(String(revision - 1n))}>
                {t.deletionAt(format.number(revision), keys, format.number(keys))}{" "}
                <span class="code">{showBytes(example)}</span>
              </button>
            </li>
          ))}
        </ul>
      </TransferForm>
    </Dialog>
  );
}
