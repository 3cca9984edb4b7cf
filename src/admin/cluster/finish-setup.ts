// The last step of `etcdctl init --from` starts the service. A repeated command skips it if nothing has changed.

import { readServiceState } from "../service-state.ts";
import { enableUnit, startLocalMember } from "./local-member.ts";
import type { LocalOptions } from "./options.ts";
import type { Step, Task } from "./steps.ts";

interface Setup extends Task {
  readonly name: string;
  /** The title if there is nothing to do. */
  readonly done: string;
  /**
   * The variables that this setup writes. If the running process has other values for them, an earlier run was
   * interrupted before the restart. Changes to other variables cause no restart, because the operator made them and
   * decides when they take effect.
   */
  readonly variables: readonly string[];
}

/** Adds the start of the service to the steps, if that is needed. @throws {AdminError} */
export async function finishSetup(setup: Setup, options: LocalOptions): Promise<Task> {
  const steps = [...setup.steps, ...(await planStart(setup, options))];
  return steps.length > 0 ? { ...setup, steps } : { ...setup, title: setup.done, notes: [], steps };
}

async function planStart({ name, steps, variables }: Setup, options: LocalOptions): Promise<Step[]> {
  const state = await readServiceState(options.settingsFile);
  const start = {
    text: `${state?.isRunning ? "restart" : "start"} ${name}`,
    stops: state?.unit,
    recurs: state === undefined,
    run: () => startLocalMember(options),
  };
  if (steps.length > 0) return [start];
  if (state === undefined) return [];
  if (!state.isRunning || state.changedSettings.some((variable) => variables.includes(variable))) return [start];
  return state.isEnabled ? [] : [{ text: `enable ${state.unit}`, run: () => enableUnit(options, state.unit) }];
}
