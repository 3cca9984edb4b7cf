import { basename } from "node:path";

type Program = "etcd" | "etcdctl" | "etcdutl";

interface Invocation {
  /** The file that runs, with symbolic links resolved. */
  readonly execPath: string;
  readonly argv0: string;
  /** The value of APPLIANCE_PROGRAM, which takes precedence over `execPath` and `argv0`. */
  readonly requested: string | undefined;
}

interface ChosenProgram {
  readonly program: Program;
  /** The process name to write to /proc/self/comm. */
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
 * The executable's file name takes precedence over `argv0`. This matches upstream's separate binaries, where neither a
 * symbolic link nor `exec -a` changes which program runs.
 * @returns undefined if no name identifies a program
 */
export function chooseProgram({ execPath, argv0, requested }: Invocation): ChosenProgram | undefined {
  const [file, called] = [basename(execPath), basename(argv0)];
  const program = requested ? programNamed(requested) : (programNamed(file) ?? programNamed(called));
  if (program === undefined) return undefined;
  return { program, processName: [called, file].find((name) => programNamed(name) === program) ?? program };
}
