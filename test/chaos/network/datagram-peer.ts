// A node as small as can be, for the test of namespaces: says its number to all others all the
// time, and prints whom it hears.

import { createSocket } from 'node:dgram';

const PORT = 9_000;
const EVERY_MS = 20;

const [own = '', ...addresses] = process.argv.slice(2);
const socket = createSocket('udp4');
socket.on('message', (message) => console.log(message.toString('latin1')));
socket.bind(PORT, addresses[Number(own)], () => {
  setInterval(() => {
    for (const address of addresses) socket.send(own, PORT, address, () => {});
  }, EVERY_MS);
});
