import { useState } from "preact/hooks";
import type { ByteText } from "../model/bytes.ts";
import { showBytes } from "../model/escapes.ts";
import type { KeyRange } from "../model/kv.ts";
import { planCopy } from "../model/transfer.ts";
import { useApp } from "../ui/app.ts";
import { goTo } from "../ui/route.ts";
import { Dialog } from "../ui/widgets.tsx";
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
  const to = readKeyText(text);
  const isPrefix = range.end !== undefined;
  const isReady = to !== undefined && to !== from && (isPrefix || to !== "");
  return (
    <Dialog title={isMove ? t.renameTitle : t.copyTitle} onClose={onClose}>
      <TransferForm
        plan={isReady ? () => planCopy(gateway, { range, to, isMove }) : undefined}
        inputs={[text]}
        actionLabel={isMove ? t.rename : t.copy}
        onClose={onClose}
        onComplete={() => goTo("keys", { kind: isPrefix ? "prefix" : "key", bytes: to ?? from })}
      >
        <p>
          {isPrefix ? t.fromPrefix : t.fromKey} <b class="code">{showBytes(from)}</b>
        </p>
        <KeyField label={isPrefix ? t.newPrefix : t.newName} text={text} onInput={setText} hasFocus />
        {!isMove && <p class="faint small">{t.copyLeaseHint}</p>}
      </TransferForm>
    </Dialog>
  );
}
