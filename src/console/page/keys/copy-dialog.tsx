import { useState } from "preact/hooks";
import type { ByteText } from "../model/bytes.ts";
import { showBytes } from "../model/escapes.ts";
import { type KeyRange, readRange } from "../model/kv.ts";
import { change, deleteRange } from "../model/transactions.ts";
import { copyPages, planMove } from "../model/transfer.ts";
import { useApp } from "../ui/app.ts";
import { goTo } from "../ui/route.ts";
import { Dialog, Note } from "../ui/widgets.tsx";
import { KeyField, readKeyText } from "./new-key-dialog.tsx";
import { TransferForm } from "./transfer-form.tsx";

interface CopyDialogProps {
  readonly range: KeyRange;
  /** The source key or prefix. */
  readonly from: ByteText;
  /** If true, the source keys are deleted after copying. */
  readonly isMove: boolean;
  readonly onClose: () => void;
}

export function CopyDialog({ range, from, isMove, onClose }: CopyDialogProps) {
  const { gateway, t } = useApp();
  const [text, setText] = useState(showBytes(from));
  const [revision, setRevision] = useState(0n);
  const to = readKeyText(text);
  const isPrefix = range.end !== undefined;
  const isInside = isMove && isPrefix && to?.startsWith(from);
  const isReady = to !== undefined && to !== from && !isInside && (isPrefix || to !== "");
  const options = { range, from, to: to ?? from, keepsLeases: isMove };
  const plan = async () => {
    const { revision } = await readRange(gateway, { ...range, countOnly: true });
    setRevision(revision);
    return copyPages(gateway, { ...options, revision });
  };
  const moveAtOnce = async () => {
    const changes = isMove ? await planMove(gateway, { ...options, revision }) : undefined;
    if (changes === undefined) return false;
    return (await change(gateway, changes)).kind === "done";
  };
  const deleteOld = async (isWhole: boolean) => {
    if (!isWhole) return t.notAllMoved;
    const outcome = await deleteRange(gateway, range, revision);
    return outcome.kind === "done" ? undefined : t.oldKeysStay;
  };
  return (
    <Dialog title={isMove ? t.renameTitle : t.copyTitle} onClose={onClose}>
      <TransferForm
        plan={isReady ? plan : undefined}
        inputs={[text]}
        actionLabel={isMove ? t.rename : t.copy}
        atOnce={moveAtOnce}
        finish={isMove ? deleteOld : undefined}
        onClose={onClose}
        onFinished={(isWhole) => {
          // After a partial copy, the report stays open.
          if (isWhole && to !== undefined) goTo("keys", { kind: isPrefix ? "prefix" : "key", bytes: to });
        }}
      >
        <p>
          {isPrefix ? t.fromPrefix : t.fromKey} <b class="code">{showBytes(from)}</b>
        </p>
        <KeyField label={isPrefix ? t.newPrefix : t.newName} text={text} onInput={setText} hasFocus />
        {isInside && to !== from && <Note kind="warning">{t.moveInside}</Note>}
        {!isMove && <p class="faint small">{t.copyLeaseHint}</p>}
      </TransferForm>
    </Dialog>
  );
}
