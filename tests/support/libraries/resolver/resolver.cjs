// Preloaded into an app, so that one name has the addresses of all nodes without a DNS server.
const dns = require('node:dns');

const { lookup } = dns;
const records = process.env.DNS_ADDRESSES.split(' ').map((address) => ({ address, family: 4 }));

dns.lookup = (host, options, callback) => {
  if (host !== process.env.DNS_NAME) return lookup(host, options, callback);
  if (options.all) return setImmediate(callback, null, records);
  return setImmediate(callback, null, records[0].address, records[0].family);
};

// node-redis also looks the name up during its handshake
const { lookup: lookupAsync } = dns.promises;
dns.promises.lookup = async (host, options) => {
  if (host !== process.env.DNS_NAME) return lookupAsync(host, options);
  return options?.all ? records : records[0];
};
