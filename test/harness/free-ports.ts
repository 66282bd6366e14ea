// Finds a block of free ports with the peer ports 1000 higher, as the local cluster uses them. All
// are below 32768, where Linux's ephemeral port range starts.

import { rmSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const LOWEST = 20_000;
const ROWS = 500;
const ROW = 20;
const PEER_OFFSET = 1_000;
const TRIES_MAX = 50;

/** The lock files of the blocks that this process has reserved. */
const reservations = new Set<string>();

process.once('exit', () => {
  for (const path of reservations) rmSync(path, { force: true });
});

/**
 * Returns the first of `count` ports. Concurrent tests respect the reservation. Another program may
 * still take a port, in which case a node fails to start with a clear error.
 */
export async function findFreePorts(count: number): Promise<number> {
  for (let tries = 0; tries < TRIES_MAX; tries += 1) {
    const first = LOWEST + ROW * Math.floor(Math.random() * ROWS);
    const wanted = Array.from({ length: count }, (_, index) => first + index);
    const all = [...wanted, ...wanted.map((port) => port + PEER_OFFSET)];
    if (!(await isReserved(first)) || !(await isReserved(first + PEER_OFFSET))) continue;
    const free = await Promise.all(all.map(isFree));
    if (free.every(Boolean)) return first;
  }
  throw new Error(`No row of ${count} free ports in ${TRIES_MAX} tries`);
}

/** Releases a block, so that a program that starts many clusters does not run out of ports. */
export async function giveBackPorts(first: number): Promise<void> {
  for (const path of [first, first + PEER_OFFSET].map(reservationOf)) {
    reservations.delete(path);
    await rm(path, { force: true });
  }
}

function reservationOf(first: number): string {
  return join(tmpdir(), `matrixkv-test-ports-${first}`);
}

/**
 * Tries to reserve a block until it is released or this process exits. It uses a lock file because
 * tests run in separate processes.
 */
async function isReserved(first: number): Promise<boolean> {
  const path = reservationOf(first);
  try {
    await writeFile(path, String(process.pid), { flag: 'wx' });
    reservations.add(path);
    return true;
  } catch {
    // Another test holds the block. If that process is dead, free the block for a later attempt.
    const owner = Number(await readFile(path, 'utf8').catch(() => '0'));
    if (owner > 0 && !isAlive(owner)) await rm(path, { force: true });
    return false;
  }
}

function isAlive(processId: number): boolean {
  try {
    process.kill(processId, 0);
    return true;
  } catch {
    return false;
  }
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen({ host: '127.0.0.1', port, exclusive: true }, () => {
      server.close(() => resolve(true));
    });
  });
}
