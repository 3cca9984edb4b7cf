import { basename } from "node:path";

type Program = "etcd" | "etcdctl" | "etcdutl";

interface Invocation {
  /** The file that runs, with symbolic links resolved. */
  readonly execPath: string;
  readonly argv0: string;
  /** A program's name, which overrides the others. */
  readonly requested: string | undefined;
}

interface ChosenProgram {
  readonly program: Program;
  /** What the kernel calls a process that is started like this. */
  readonly processName: string;
}

function programNamed(name: string): Program | undefined {
  if (/etcd.?ctl/i.test(name)) return "etcdctl";
  if (/etcd.?utl/i.test(name)) return "etcdutl";
  if (/ctl\b/i.test(name)) return "etcdctl";
  if (/utl\b/i.test(name)) return "etcdutl";
  return /etcd/i.test(name) ? "etcd" : undefined;
}

/**
 * The file's name comes first: with upstream's separate programs, neither a symbolic link nor `exec -a` changes what
 * runs. @returns undefined if no name tells
 */
export function chooseProgram({ execPath, argv0, requested }: Invocation): ChosenProgram | undefined {
  const [file, called] = [basename(execPath), basename(argv0)];
  const program = requested ? programNamed(requested) : (programNamed(file) ?? programNamed(called));
  if (program === undefined) return undefined;
  return { program, processName: [called, file].find((name) => programNamed(name) === program) ?? program };
}
