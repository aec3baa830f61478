// Traffic: requests and Socket.IO clients, whose connections go to the nodes in turn.
'use strict';
const http = require('node:http');
const net = require('node:net');
const { text } = require('node:stream/consumers');
const { setTimeout: sleep } = require('node:timers/promises');
const { io } = require('socket.io-client');

// polls without a limit: the script has one for the whole run
const until = async (isMet) => {
  while (!(await isMet())) await sleep(50);
};

// acts as a load balancer without sticky sessions and without retries
const roundRobin = (ports) => {
  let count = 0;
  const agent = new http.Agent();
  agent.createConnection = () => net.connect(ports[count++ % ports.length], '127.0.0.1');
  return agent;
};

// a POST if there is a form; `body` is null if the response broke off
const request = ({ agent, cookie = '', headers: own }, url, form) => new Promise((resolve, reject) => {
  const headers = { cookie, ...own, ...(form && { 'content-type': 'application/x-www-form-urlencoded' }) };
  http.request(url, { agent, headers, method: form ? 'POST' : 'GET' }, async (reply) => {
    resolve({ status: reply.statusCode, headers: reply.headers, body: await text(reply).catch(() => null) });
  }).on('error', reject).end(form && String(new URLSearchParams(form)));
});

let themes = 0;

// runs `action` while each user sends GETs and POSTs to each service, and returns all results
const underLoad = async (users, services, action) => {
  const gets = [];
  const posts = [];
  let isOver = false;
  const clients = users.flatMap((user) => services.map(async (service) => {
    while (!isOver) {
      const theme = `load-${themes++}`;
      gets.push({ start: `${service.name} v`, email: user.email, ...await request(user, service.url) });
      posts.push({ theme, ...await request(user, `${service.url}/theme`, { theme }) });
    }
  }));
  await until(() => posts.length >= 100);
  await action();
  const count = posts.length;
  await until(() => posts.length >= count + 100);
  isOver = true;
  await Promise.all(clients);
  return { gets, posts };
};

// `greeting` is the service's answer on the latest connection
const openSocket = (user, service, options) => {
  const socket = io(new URL(service.url).origin, {
    path: `/${service.name}/socket.io`,
    agent: user.agent,
    extraHeaders: { cookie: user.cookie },
    forceNew: true,
    ...options,
  });
  const client = { user, service, socket, greeting: null, problems: [] };
  socket.on('connect', () => socket.emit('hello'));
  socket.on('hello', (greeting) => { client.greeting = greeting; });
  for (const event of ['connect_error', 'disconnect']) socket.on(event, (why) => client.problems.push(String(why)));
  return client;
};

module.exports = { openSocket, request, roundRobin, underLoad, until };
