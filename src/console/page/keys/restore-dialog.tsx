// Restores keys to an earlier revision: deleted keys, and optionally modified ones.
import { useState } from "preact/hooks";
import { type ByteText, prefixEnd } from "../model/bytes.ts";
import { showBytes } from "../model/escapes.ts";
import { findDeletions } from "../model/history.ts";
import { copyPages } from "../model/transfer.ts";
import { useApp, useLoad } from "../ui/app.ts";
import { Dialog, Failure, Field } from "../ui/widgets.tsx";
import { TransferForm } from "./transfer-form.tsx";

interface RestoreDialogProps {
  readonly prefix: ByteText;
  readonly onClose: () => void;
  readonly onChange: () => void;
}

const deletionsShown = 20;

export function RestoreDialog({ prefix, onClose, onChange }: RestoreDialogProps) {
  const { gateway, t, format } = useApp();
  const [text, setText] = useState("");
  const range = { key: prefix, end: prefixEnd(prefix) };
  const deletions = useLoad((signal) => findDeletions(gateway, { ...range, signal }), [prefix]);
  const isNumber = /^[1-9]\d{0,18}$/.test(text);
  const plan = async () =>
    copyPages(gateway, { range, from: prefix, to: prefix, revision: BigInt(text), keepsLeases: true });
  return (
    <Dialog title={t.restoreTitle} onClose={onClose}>
      <TransferForm
        plan={isNumber ? plan : undefined}
        inputs={[text]}
        actionLabel={t.restore}
        onClose={onClose}
        onChange={onChange}
      >
        <Field
          label={t.asOfRevision}
          value={text}
          onInput={setText}
          hint={t.restoreHint}
          error={text === "" || isNumber ? undefined : t.invalidRevision}
          isCode
          hasFocus
        />
        <Failure error={deletions.error} onRetry={deletions.reload} />
        <h3>{t.lastDeletions}</h3>
        {deletions.value === undefined && deletions.isLoading && <p class="faint">{t.loading}</p>}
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
