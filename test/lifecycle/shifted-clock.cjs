// Loaded before a program, it shifts the wall clock by the milliseconds in the file that TEST_CLOCK_FILE names. Timers
// are unaffected, as when a machine's clock is set.
const { readFileSync } = require("node:fs");

const rereadMs = 20;
const RealDate = Date;
let offsetMs = 0;
let readAtMs = Number.NEGATIVE_INFINITY;

function now() {
  if (performance.now() - readAtMs > rereadMs) {
    readAtMs = performance.now();
    offsetMs = Number(readFileSync(process.env.TEST_CLOCK_FILE, "utf8"));
  }
  return RealDate.now() + offsetMs;
}

globalThis.Date = new Proxy(RealDate, {
  construct: (target, args, newTarget) => Reflect.construct(target, args.length === 0 ? [now()] : args, newTarget),
  get: (target, name) => (name === "now" ? now : Reflect.get(target, name)),
});

// Node takes the Date header from its own reference to the real clock.
const { prototype } = require("node:http").ServerResponse;
const { writeHead } = prototype;
prototype.writeHead = function (...args) {
  if (this.sendDate && !this.headersSent) this.setHeader("Date", new Date().toUTCString());
  return writeHead.apply(this, args);
};
