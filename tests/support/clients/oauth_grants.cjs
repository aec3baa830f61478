// openid-client as a machine and as a command line. Arguments: ISSUER SECRET SERVICE.
// tests/slow/process/proxies/machines.rs has the dialogue.
const readline = require('node:readline');
const client = require('openid-client');

const [issuer, secret, service] = process.argv.slice(2);

/** @returns {Promise<void>} */
async function main() {
  const options = { execute: [client.allowInsecureRequests] };
  const machine = await client.discovery(new URL(issuer), 'billing', secret, undefined, options);
  const device = await client.discovery(new URL(issuer), 'deploy', undefined, client.None(), options);
  let codes;

  /** @type {Record<string, () => Promise<string>>} */
  const commands = {
    async call() {
      const { access_token: token } = await client.clientCredentialsGrant(machine, { resource: service });
      const response = await client.fetchProtectedResource(machine, token, new URL(service), 'GET');
      return `${token} ${JSON.stringify(await response.text())}`;
    },
    async begin() {
      codes = await client.initiateDeviceAuthorization(device, { scope: 'openid email' });
      return codes.user_code;
    },
    async finish() {
      const tokens = await client.pollDeviceAuthorizationGrant(device, codes);
      const user = await client.fetchUserInfo(device, tokens.access_token, tokens.claims().sub);
      return `${tokens.id_token} ${user.email}`;
    },
  };
  for await (const line of readline.createInterface({ input: process.stdin })) {
    console.log(await commands[line]().catch((error) => `failed: ${error} ${error.error_description ?? error.cause}`));
  }
}

main();
