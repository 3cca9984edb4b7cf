// Parses the value of `--at`. An ambiguous time is an error, because a wrong guess would restore the wrong data.
import { formatTime } from "../../admin/backup/revision-at-time.ts";
import { badArguments, type CliIo } from "../../platform/cli/index.ts";
import { findOffsetsMs, readOffsetMs } from "./local-time.ts";

export interface ZonedTime {
  /** The instant, in milliseconds since 1970. */
  readonly atMs: number;
  /** How far the time zone is ahead of UTC. */
  readonly offsetMs: number;
}

const shape = /^(?:(\d{4}-\d\d-\d\d)[T ])?(\d{1,2}):(\d\d)(?::(\d\d)(\.\d+)?)?(Z|[+-](?:[01]\d|2[0-3]):?[0-5]\d)?$/;

/** @throws {CliError} unless the text is exactly one instant, and not in the future */
export function parseTime(text: string, io: Pick<CliIo, "date" | "env">): ZonedTime {
  const quoted = JSON.stringify(text);
  const [, givenDay, hours, minutes, seconds = "00", fraction = "", zone] = shape.exec(text) ?? [];
  if (hours === undefined)
    throw badArguments(`--at must be a time such as 2030-06-15T14:03:00Z or 14:03:00: ${quoted}`);
  const nowMs = io.date().getTime();
  const zoneMs = zone === undefined ? undefined : 0 - Date.parse(`1970-01-01T00:00:00${zone}`);
  const day = givenDay ?? formatTime(nowMs + (zoneMs ?? readOffsetMs(nowMs, io.env))).slice(0, 10);
  const shownMs = Date.parse(`${day}T${hours.padStart(2, "0")}:${minutes}:${seconds}${fraction}Z`);
  // JavaScript reads 30 February as a day in March.
  if (Number.isNaN(shownMs) || !formatTime(Date.parse(day)).startsWith(day)) {
    throw badArguments(`--at is not a valid date and time: ${quoted}`);
  }
  const offsetsMs = zoneMs === undefined ? findOffsetsMs(shownMs, io.env) : [zoneMs];
  const times = offsetsMs.map((offsetMs) => ({ atMs: shownMs - offsetMs, offsetMs }));
  const [time] = times;
  if (time === undefined)
    throw badArguments(`--at does not exist in local time, because the clocks skip it: ${quoted}`);
  if (times.length > 1) {
    throw badArguments(
      `--at is ambiguous, because the clocks repeat it: use ${times.map(formatZonedTime).join(" or ")}`,
    );
  }
  if (time.atMs > nowMs) throw badArguments(`--at is in the future: ${new Date(time.atMs).toISOString()}`);
  return time;
}

/** RFC 3339, always with a numeric offset. */
export function formatZonedTime({ atMs, offsetMs }: ZonedTime): string {
  const offset = formatTime(Math.abs(offsetMs)).slice(11, 16);
  return formatTime(atMs + offsetMs).replace("Z", `${offsetMs < 0 ? "-" : "+"}${offset}`);
}
