// Preloaded into a member, so that its LevelDB ages in seconds: it flushes at 64 KiB, and the member takes LOG for 128
// times its size, and rotates it that much sooner.
const { promises } = require("node:fs");

const loadAddon = require.extensions[".node"];
require.extensions[".node"] = (addon, path) => {
  loadAddon(addon, path);
  const open = addon.exports.db_open;
  if (open !== undefined)
    addon.exports.db_open = (db, location, options) => open(db, location, { ...options, writeBufferSize: 64 << 10 });
};

const { stat } = promises;
promises.stat = async (path, options) => {
  const stats = await stat(path, options);
  if (String(path).endsWith("/LOG")) stats.size *= 128;
  return stats;
};
