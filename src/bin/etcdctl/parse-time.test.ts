import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { test } from "node:test";
import { formatZonedTime, parseTime } from "./parse-time.ts";

const date = () => new Date("2030-12-01T23:30:00Z");
const read = (text: string, TZ: string) => formatZonedTime(parseTime(text, { date, env: { TZ } }));
const file = "/usr/share/zoneinfo/Europe/Berlin";

for (const zone of ["Europe/Berlin", ":Europe/Berlin", file, `:${file}`, "CET-1CEST,M3.5.0,M10.5.0/3"]) {
  const skip = zone.includes("Berlin") && !existsSync(file) && "tzdata is not installed";
  test(`with TZ=${zone}, summer time applies, and skipped and repeated times are rejected`, { skip }, () => {
    assert.equal(read("2030-07-01 12:00", zone), "2030-07-01T12:00:00+02:00");
    assert.equal(read("2030-03-31 01:59:59.5", zone), "2030-03-31T01:59:59.500+01:00");
    assert.equal(read("2030-10-27 03:00", zone), "2030-10-27T03:00:00+01:00");
    assert.throws(() => read("2030-03-31 02:00", zone), /does not exist in local time/);
    assert.throws(() => read("2030-10-27 02:30", zone), /use 2030-10-27T02:30:00\+02:00 or 2030-10-27T02:30:00\+01:00/);
  });
}

test("a time without a date is today in its own zone", () => {
  assert.equal(read("4:00", "IST-5:30"), "2030-12-02T04:00:00+05:30");
  assert.equal(read("4:00", "<-0330>3:30"), "2030-12-01T04:00:00-03:30");
  assert.equal(read("4:00", ""), "2030-12-01T04:00:00+00:00");
  assert.equal(read("4:00-0100", "IST-5:30"), "2030-12-01T04:00:00-01:00");
  assert.throws(() => read("5:01", "IST-5:30"), /in the future: 2030-12-01T23:31:00/);
});

test("dates and times that do not exist are rejected", () => {
  for (const text of ["2030-02-29T10:00:00Z", "2030-04-31 10:00", "2030-13-01 10:00", "25:00", "10:60", "10:00:60"]) {
    assert.throws(() => read(text, "UTC0"), /not a valid date and time/, text);
  }
  for (const text of ["yesterday", "10:00+25:00"]) assert.throws(() => read(text, "UTC0"), /must be a time such as/);
});

test("only a local time needs the program date", () => {
  const io = { date, env: { PATH: "/nonexistent" } };
  assert.equal(parseTime("2028-02-29T10:00+01:00", io).atMs, Date.UTC(2028, 1, 29, 9));
  assert.throws(() => parseTime("10:00", io), /cannot determine the local time: .*; add Z or an offset/);
});
