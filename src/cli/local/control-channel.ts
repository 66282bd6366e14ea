// The channel from commands such as `mkv local stop node3` to the running `mkv local`: a Unix
// socket that carries one JSON line in each direction. Only the holder of the directory lock
// listens on it.

import { createHash } from 'node:crypto';
import { chmodSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { createConnection, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { messageOf } from '../../lib/kernel/error-text.ts';
import { type JsonObject, parseObject } from '../../lib/kernel/json-reader.ts';
import { CliError } from '../exit-codes.ts';

/** The kernel limit is 104 to 108 bytes, depending on the system. */
const SOCKET_PATH_BYTES_MAX = 100;
const CONNECTIONS_MAX = 16;
const LINE_BYTES_MAX = 64 * 1024;
const CONNECT_MS_MAX = 2_000;
const RESPONSE_MS_MAX = 60_000;

export type ControlHandler = (request: JsonObject) => Promise<JsonObject>;

/**
 * The candidate paths: in the directory if that path is short enough, then a hashed name in the
 * temporary directory.
 */
export function socketPathsOf(directory: string): readonly string[] {
  const absolute = resolve(directory);
  const inside = join(absolute, 'control.sock');
  const hash = createHash('sha256').update(absolute).digest('hex').slice(0, 16);
  const outside = join(tmpdir(), `matrixkv-${hash}.sock`);
  return Buffer.byteLength(inside) <= SOCKET_PATH_BYTES_MAX ? [inside, outside] : [outside];
}

export interface ControlServer {
  close(): Promise<void>;
}

/** Throws if another supervisor is listening for this directory. */
export async function openControl(
  directory: string,
  handler: ControlHandler,
): Promise<ControlServer> {
  const problems: string[] = [];
  for (const path of socketPathsOf(directory)) {
    if (await hasListener(path)) throw alreadyRunning(directory);
    // A socket without a listener is left over from a killed supervisor.
    await rm(path, { force: true }).catch(() => {});
    try {
      return await listen(path, handler);
    } catch (error) {
      problems.push(messageOf(error));
    }
  }
  throw new CliError(
    'failed',
    `Cannot open a control socket for ${directory}: ${problems.join('; ')}`,
  );
}

export function alreadyRunning(directory: string): CliError {
  return new CliError(
    'failed',
    `A local cluster is already running in ${directory}: use \`mkv local start\` to restart its ` +
      'stopped nodes, stop it with Ctrl-C in its terminal, ' +
      'or choose another --dir (and --port)',
  );
}

export async function isRunning(directory: string): Promise<boolean> {
  for (const path of socketPathsOf(directory)) if (await hasListener(path)) return true;
  return false;
}

/** Returns undefined if no supervisor is running for this directory. */
export async function askControl(
  directory: string,
  request: JsonObject,
): Promise<JsonObject | undefined> {
  for (const path of socketPathsOf(directory)) {
    const socket = await connect(path);
    if (socket !== undefined) return exchange(socket, request);
  }
  return undefined;
}

async function hasListener(path: string): Promise<boolean> {
  const socket = await connect(path);
  socket?.destroy();
  return socket !== undefined;
}

function connect(path: string): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = createConnection(path);
    const timer = setTimeout(() => socket.destroy(), CONNECT_MS_MAX);
    const give = (result: Socket | undefined): void => {
      clearTimeout(timer);
      resolve(result);
    };
    socket.once('connect', () => give(socket));
    socket.on('error', () => {}).once('close', () => give(undefined));
  });
}

function listen(path: string, handler: ControlHandler): Promise<ControlServer> {
  return new Promise((resolve, reject) => {
    const sockets = new Set<Socket>();
    const server = createServer((socket) => {
      sockets.add(socket);
      socket.once('close', () => sockets.delete(socket));
      socket.on('error', () => {}); // The client disconnected.
      readLine(socket)
        .then(async (line) => socket.end(`${JSON.stringify(await handleLine(line, handler))}\n`))
        .catch(() => socket.destroy());
    });
    server.maxConnections = CONNECTIONS_MAX;
    server.once('error', reject);
    server.listen(path, () => {
      chmodSync(path, 0o600);
      resolve({ close: () => closeServer(server, sockets) });
    });
  });
}

async function handleLine(line: string, handler: ControlHandler): Promise<JsonObject> {
  try {
    return await handler(parseObject(line));
  } catch (error) {
    const { message, code } = CliError.from(error);
    return { error: message, code };
  }
}

async function exchange(socket: Socket, request: JsonObject): Promise<JsonObject> {
  const timer = setTimeout(() => socket.destroy(), RESPONSE_MS_MAX);
  try {
    socket.write(`${JSON.stringify(request)}\n`);
    const response = parseObject(await readLine(socket));
    const { error, code } = response;
    if (typeof error !== 'string') return response;
    throw new CliError(code === 'INVALID_ARGUMENT' ? 'usage' : 'failed', error);
  } catch (error) {
    if (error instanceof CliError) throw error;
    throw new CliError('failed', `The running \`mkv local\` did not respond: ${messageOf(error)}`);
  } finally {
    clearTimeout(timer);
    socket.destroy();
  }
}

/** Reads the first line, up to LINE_BYTES_MAX. */
function readLine(socket: Socket): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = '';
    socket.setEncoding('utf8');
    socket.on('data', (chunk: string) => {
      text += chunk;
      const end = text.indexOf('\n');
      if (end >= 0) resolve(text.slice(0, end));
      else if (text.length > LINE_BYTES_MAX) socket.destroy(new Error('The line is too long'));
    });
    socket.once('error', reject);
    socket.once('close', () => reject(new Error('The connection closed early')));
  });
}

/** Flushes responses that are already written, and closes idle connections immediately. */
async function closeServer(server: Server, sockets: ReadonlySet<Socket>): Promise<void> {
  const closed = new Promise<void>((resolve) => {
    server.close(() => resolve());
  });
  for (const socket of sockets) socket.destroySoon();
  await closed;
}
