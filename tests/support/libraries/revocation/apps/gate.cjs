// Makes a request slow: the test decides when it goes on.
const { once } = require('node:events');
const net = require('node:net');

exports.waitAtGate = (port) => once(net.connect(Number(port), '127.0.0.1').resume(), 'close');
