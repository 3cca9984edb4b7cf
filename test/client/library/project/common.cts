import library = require("etcd-appliance/client");

const client: library.Client = new library.Client({ endpoints: "127.0.0.1:1" });
client.close().then(() => console.log("closed"));
