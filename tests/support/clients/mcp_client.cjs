// The official MCP clients for TypeScript. Arguments: client|sdk URL [DOCUMENT].
// tests/slow/process/proxies/agents.rs has the dialogue.

const { randomUUID } = require('node:crypto');
const { createInterface } = require('node:readline');

const [library, url, clientMetadataUrl] = process.argv.slice(2);
const isOld = library === 'sdk';
const { Client, StreamableHTTPClientTransport, UnauthorizedError } = isOld
  ? {
      ...require('@modelcontextprotocol/sdk/client/index.js'),
      ...require('@modelcontextprotocol/sdk/client/streamableHttp.js'),
      ...require('@modelcontextprotocol/sdk/client/auth.js'),
    }
  : require('@modelcontextprotocol/client');

const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const redirectUrl = 'http://127.0.0.1:4711/callback';
/** @type {Record<string, any>} */
const saved = {};
const authProvider = {
  redirectUrl,
  clientMetadataUrl,
  clientMetadata: { client_name: 'Registered', redirect_uris: [redirectUrl] },
  clientInformation: () => saved.client,
  saveClientInformation: (client) => void (saved.client = client),
  tokens: () => saved.tokens,
  saveTokens: (tokens) => void (saved.tokens = tokens),
  codeVerifier: () => saved.verifier,
  saveCodeVerifier: (verifier) => void (saved.verifier = verifier),
  discoveryState: () => saved.discovery,
  saveDiscoveryState: (discovery) => void (saved.discovery = discovery),
  invalidateCredentials: (scope) => void delete saved[scope],
  redirectToAuthorization: (page) => console.log(`open ${page}`),
};

/**
 * Sends MCP messages in chunks. With a length, Caddy and Traefik on a busy machine sometimes cut the streamed response;
 * docs/integrate/agents.md describes that.
 * @type {typeof fetch}
 */
const fetchInChunks = (target, options) =>
  String(target) === url && options?.body
    ? fetch(target, { ...options, body: new Response(options.body).body, duplex: 'half', credentials: 'omit' })
    : fetch(target, options);

/** @returns {Promise<string>} */
async function callTools() {
  const transport = new StreamableHTTPClientTransport(new URL(url), { authProvider, fetch: fetchInChunks });
  const client = new Client({ name: 'test', version: '1' });
  try {
    await client.connect(transport);
  } catch (error) {
    if (!(error instanceof UnauthorizedError)) throw error;
    const answer = new URL((await lines.next()).value).searchParams;
    if (answer.get('error') === 'access_denied') return 'refused';
    await transport.finishAuth(isOld ? answer.get('code') : answer);
    return callTools();
  }
  const key = randomUUID();
  /** @type {(name: string, options?: object) => Promise<string>} */
  const call = async (name, options) => {
    const request = { name, arguments: { key } };
    const result = await (isOld ? client.callTool(request, undefined, options) : client.callTool(request, options));
    return result.content[0]?.text;
  };
  const user = await call('whoami');
  let released;
  const held = await call('hold', { onprogress: () => (released = call('release')) });
  await released;
  await client.close();
  return `${user}; ${held}`;
}

/** Spoils the access token, so that the client refreshes it after a 401. @returns {Promise<string>} */
async function refresh() {
  const before = saved.tokens.refresh_token;
  saved.tokens.access_token = 'sjg_expired';
  const result = await callTools();
  return `${result}; ${saved.tokens.refresh_token === before ? 'same' : 'new'} refresh token`;
}

(async () => {
  for (let line = await lines.next(); !line.done; line = await lines.next()) {
    console.log(await (line.value === 'call' ? callTools() : refresh()));
  }
})();
