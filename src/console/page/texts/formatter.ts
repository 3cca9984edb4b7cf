// Locale-specific formatting of numbers, sizes and times.

export interface Formatter {
  readonly number: (value: number | bigint) => string;
  readonly bytes: (bytes: number) => string;
  /** Such as "2 h 5 min": the two largest units. */
  readonly seconds: (seconds: number) => string;
  readonly time: (time: Date) => string;
  /** The time of day. */
  readonly clock: (time: Date) => string;
  /** Such as "3 days ago". */
  readonly ago: (time: Date, now: Date) => string;
}

/** The units are decimal, as in the output of the other tools. */
const byteUnits = ["B", "kB", "MB", "GB", "TB"] as const;

const timeUnits = [
  ["day", 86_400],
  ["hour", 3600],
  ["minute", 60],
  ["second", 1],
] as const;

export function formatterFor(language: string): Formatter {
  const numbers = new Intl.NumberFormat(language);
  const threeDigits = new Intl.NumberFormat(language, { maximumSignificantDigits: 3 });
  const times = new Intl.DateTimeFormat(language, { dateStyle: "medium", timeStyle: "medium" });
  const clock = new Intl.DateTimeFormat(language, { timeStyle: "medium" });
  const relative = new Intl.RelativeTimeFormat(language, { numeric: "auto" });
  const unit = (value: number, unit: string) =>
    new Intl.NumberFormat(language, { style: "unit", unit, unitDisplay: "short" }).format(value);
  return {
    number: (value) => numbers.format(value),
    bytes: (bytes) => {
      const step = Math.min(Math.floor(Math.log10(Math.max(bytes, 1)) / 3), byteUnits.length - 1);
      const value = bytes / 1000 ** step;
      return `${step === 0 ? numbers.format(value) : threeDigits.format(value)} ${byteUnits[step]}`;
    },
    seconds: (seconds) => {
      const whole = Math.max(0, Math.round(seconds));
      const first = timeUnits.findIndex(([, length]) => whole >= length);
      if (first === -1) return unit(0, "second");
      let rest = whole;
      const parts: string[] = [];
      for (const [name, length] of timeUnits.slice(first, first + 2)) {
        const count = Math.floor(rest / length);
        rest -= count * length;
        if (count > 0) parts.push(unit(count, name));
      }
      return parts.join(" ");
    },
    time: (time) => times.format(time),
    clock: (time) => clock.format(time),
    ago: (time, now) => {
      const seconds = Math.round((time.getTime() - now.getTime()) / 1000);
      const found = timeUnits.find(([, length]) => Math.abs(seconds) >= length);
      const [name, length] = found ?? (["second", 1] as const);
      return relative.format(Math.trunc(seconds / length), name);
    },
  };
}
