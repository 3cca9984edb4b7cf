// `member/ACCEPT-LOSS-<index>` is an operator's consent to lose the entries after that index. It applies to one start.
import { type Disk, emptyMarker, MarkerFile, markerNames } from "../../../platform/base/index.ts";
import { listNames } from "./old-markers.ts";

const consentName = new RegExp(`^${markerNames.acceptLoss}([1-9]\\d{0,14})$`);

export async function listAcceptedLosses(disk: Disk, dir: string): Promise<number[]> {
  return (await listNames(disk, dir)).flatMap((name) => consentName.exec(name)?.[1] ?? []).map(Number);
}

export async function removeAcceptedLosses(disk: Disk, dir: string): Promise<void> {
  for (const index of await listAcceptedLosses(disk, dir))
    await new MarkerFile(disk, `${dir}/${markerNames.acceptLoss}${index}`, emptyMarker).remove();
}
