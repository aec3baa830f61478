// Writes through the Sentinel client of ioredis or node-redis; see main.py.
const { setTimeout: sleep } = require("node:timers/promises");

const [library, prefix, password, port, ...hosts] = process.argv.slice(2);
const sentinels = hosts.map((host) => ({ host, port: Number(port) }));

async function connect() {
  if (library.endsWith("ioredis")) {
    const Redis = require(library);
    return new Redis({ sentinels, name: "sojourn", username: "shop", password }).on("error", () => {});
  }
  const nodeClientOptions = { username: "shop", password };
  const store = require(library).createSentinel({ sentinelRootNodes: sentinels, name: "sojourn", nodeClientOptions });
  await store.on("error", () => {}).connect();
  return store;
}

connect().then(async (store) => {
  for (let number = 0; ; number++) {
    await store.set(`${prefix}${number}`, String(number)).then(() => console.log(String(number)), () => {});
    await sleep(20);
  }
});
