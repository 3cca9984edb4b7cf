// Loaded before a server, it imitates faults of its machine. The file that TEST_FAULTS_FILE names has them as JSON:
// `diskDelayMs` delays every write and fsync, and `blockedPort` rejects all connections from or to that port.
const fs = require("node:fs");
const net = require("node:net");

const rereadMs = 50;
const read = () => JSON.parse(fs.readFileSync(process.env.TEST_FAULTS_FILE, "utf8"));
let faults = read();
/** The open sockets, with the server's port. */
const sockets = new Map();

setInterval(() => {
  faults = read();
  for (const [socket, port] of sockets) if (port === faults.blockedPort) cut(socket);
}, rereadMs).unref();

function cut(socket) {
  socket.on("error", () => {}).destroy(Object.assign(new Error("connect EHOSTUNREACH"), { code: "EHOSTUNREACH" }));
}

function track(socket, port) {
  sockets.set(socket, port);
  socket.once("close", () => sockets.delete(socket));
}

for (const name of ["write", "fdatasync"]) {
  fs[name] = new Proxy(fs[name], {
    apply: (call, _, args) => (faults.diskDelayMs ? void setTimeout(call, faults.diskDelayMs, ...args) : call(...args)),
  });
}

const { connect } = net.Socket.prototype;
net.Socket.prototype.connect = function (...args) {
  const [target] = args.flat();
  const port = Number(target.port ?? target);
  track(this, port);
  if (port === faults.blockedPort) process.nextTick(cut, this);
  return connect.apply(this, args);
};

const { emit } = net.Server.prototype;
net.Server.prototype.emit = function (event, ...args) {
  if (event === "connection" && this.listening) {
    if (args[0].localPort === faults.blockedPort) return cut(args[0]);
    track(args[0], args[0].localPort);
  }
  return emit.call(this, event, ...args);
};
