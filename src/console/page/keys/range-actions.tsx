import type { KeyRange } from "../model/kv.ts";
import { useApp } from "../ui/app.ts";
import { Button } from "../ui/widgets.tsx";
import { allKeys, IfWritable } from "./writable.tsx";

interface RangeActionsProps {
  readonly range: KeyRange;
  readonly onChoose: (action: "copy" | "move" | "delete") => void;
}

/** The buttons that a key and a prefix have in common. */
export function RangeActions({ range, onChoose }: RangeActionsProps) {
  const { t } = useApp();
  return (
    <>
      <IfWritable range={allKeys} isPartEnough>
        <Button onClick={() => onChoose("copy")}>{t.copyDots}</Button>
      </IfWritable>
      <IfWritable range={range}>
        <Button onClick={() => onChoose("move")}>{t.renameDots}</Button>
        <Button onClick={() => onChoose("delete")}>{t.deleteDots}</Button>
      </IfWritable>
    </>
  );
}
