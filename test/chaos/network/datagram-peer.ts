// A minimal node for the namespace test. It continuously sends its index to all nodes, and prints
// the indexes that it receives.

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
