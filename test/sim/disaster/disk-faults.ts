import { damageFile, fileKinds } from "../world/damage-file.ts";
import { between, chance, pick, pickSome } from "../world/dice.ts";
import { dirs, type Machine } from "../world/machine.ts";
import type { Site } from "./site.ts";

const kinds = { ...fileKinds, marker: /\/(REPAIRS|RECOVER|(STATE|REPLACING)(\.copy)?)$/ };

/** Makes reads fail on some machines, from a few to all of them, for a moment or for longer than any retry. */
export function failReads({ random, machines, loop, trace, count }: Site): void {
  for (const machine of pickSome(random, machines, 1 + random.below(machines.length))) {
    const files = pick(random, [/./, ...Object.values(kinds)]);
    const errors = {
      files,
      perMille: pick(random, [100, 700, 1_000]),
      code: pick(random, ["EIO", "ENODATA", "EBADMSG"]),
    };
    machine.isDamaged = true;
    machine.disks.readErrors = errors;
    loop.after(pick(random, [200, 2_000, 8_000]), () => {
      if (machine.disks.readErrors === errors) machine.disks.readErrors = undefined;
    });
    count("transient read errors");
    trace.add(`fault: ${errors.perMille} per mille of reads of ${files} fail on ${machine.name}`);
  }
}

/** Damages any number of machines, often all in the same kind of file. */
export function damageSome(site: Site): void {
  const { random, machines } = site;
  const chosen = chance(random, 500) ? kinds : Object.fromEntries([pick(random, Object.entries(kinds))]);
  for (const machine of pickSome(random, machines, 1 + random.below(machines.length))) {
    damageFile(machine, { ...site, kinds: chosen, sparesId: false });
  }
}

/** All machines lose power at the same moment. */
export async function cutPower(site: Site, { isDamaging }: { readonly isDamaging: boolean }): Promise<void> {
  const { random, machines, loop, count } = site;
  count("site-wide power cut");
  for (const machine of machines) machine.crash("machine");
  await loop.sleep(1);
  if (isDamaging && chance(random, 500)) damageSome(site);
  else if (isDamaging) for (const machine of machines) if (chance(random, 600)) appendGarbage(machine, site);
  for (const machine of machines) loop.after(between(random, [10, 3_000]), () => machine.switchOn());
}

/** Overwrites the WAL and the backend of every machine. Random damage hardly ever leaves nothing to salvage. */
export async function destroyAll({ random, machines, loop, trace }: Site): Promise<void> {
  for (const machine of machines) machine.crash("machine");
  await loop.sleep(1);
  for (const machine of machines) {
    machine.isDamaged = true;
    for (const [, file] of [dirs.wal, dirs.store].flatMap((dir) => [...machine.disks.files.walk(dir)])) {
      file.damage(random.bytes(file.syncedBytes), 0);
    }
  }
  trace.add("fault: all data is overwritten");
}

function appendGarbage(machine: Machine, { random, trace, count }: Site): void {
  const segments = [...machine.disks.files.walk(dirs.wal)].filter(([path]) => path.endsWith(".wal"));
  const file = segments.sort(([a], [b]) => (a < b ? -1 : 1)).at(-1)?.[1];
  machine.isDamaged = true;
  file?.damage(random.bytes(512), Math.ceil(file.syncedBytes / 8) * 8);
  count("garbage after the WAL");
  trace.add(`fault: garbage after the WAL of ${machine.name}`);
}
