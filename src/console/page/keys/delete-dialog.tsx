import { useState } from "preact/hooks";
import { showBytes } from "../model/escapes.ts";
import { type KeyRange, readRange } from "../model/kv.ts";
import { deleteRange } from "../model/transactions.ts";
import { applyTransfer, examplesMax, planRestore } from "../model/transfer.ts";
import { type App, useApp } from "../ui/app.ts";
import { useLive } from "../ui/live.tsx";
import { Button, Dialog, Failure } from "../ui/widgets.tsx";
import { listKeys } from "./transfer-form.tsx";

interface DeleteDialogProps {
  readonly range: KeyRange;
  readonly onClose: () => void;
}

/** Restores the missing keys of a range to their state before the deletion. */
async function undoDeletion(
  { gateway, notify, t, format }: App,
  { range, revision }: { readonly range: KeyRange; readonly revision: bigint },
): Promise<void> {
  const transfer = planRestore(gateway, { range, revision: revision - 1n });
  const { signal } = new AbortController();
  for await (const { written, expired } of applyTransfer(gateway, transfer, { signal, revision, overwrites: false })) {
    if (written + expired.length === 0) continue;
    const leftOut = `${t.expiredKeys(expired.length, format.number(expired.length))} ${listKeys(expired)}`;
    notify({ text: t.haveRestored(written, format.number(written)) + (expired.length === 0 ? "" : ` ${leftOut}`) });
  }
}

export function DeleteDialog({ range, onClose }: DeleteDialogProps) {
  const app = useApp();
  const { gateway, t, format, notify } = app;
  const [error, setError] = useState<unknown>();
  const [isDeleting, setDeleting] = useState(false);
  const {
    value,
    error: loadError,
    reload,
  } = useLive((gateway) => readRange(gateway, { ...range, limit: examplesMax, keysOnly: true }), { everyMs: "once" });
  const remove = async (seenRevision: bigint) => {
    setDeleting(true);
    setError(undefined);
    try {
      const outcome = await deleteRange(gateway, range, seenRevision);
      if (outcome.kind === "conflict") {
        setError(new Error(t.notDeletedChanged));
        reload();
        return;
      }
      const { deleted, revision } = outcome;
      const undo = () => undoDeletion(app, { range, revision }).catch(() => notify({ text: t.undoFailed }));
      notify({ text: t.haveDeleted(deleted, format.number(deleted)), action: { label: t.undo, run: undo } });
      onClose();
    } catch (error) {
      setError(error);
    } finally {
      setDeleting(false);
    }
  };
  return (
    <Dialog title={t.deleteTitle} onClose={onClose}>
      <Failure error={error ?? loadError} />
      {value !== undefined && (
        <div class="preview">
          <p>{t.willDelete(value.count, format.number(value.count))}</p>
          <ul class="examples code">
            {value.entries.map(({ key }) => (
              <li key={key}>− {showBytes(key)}</li>
            ))}
            {value.count > value.entries.length && <li>…</li>}
          </ul>
        </div>
      )}
      <footer>
        <Button
          kind="danger"
          disabled={value === undefined || value.count === 0 || isDeleting}
          onClick={() => value && remove(value.revision)}
        >
          {value === undefined ? t.delete : t.deleteKeys(value.count, format.number(value.count))}
        </Button>
        <Button onClick={onClose}>{t.cancel}</Button>
      </footer>
    </Dialog>
  );
}
