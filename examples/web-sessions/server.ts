// A web application with sessions and a rate limit. It keeps both in MatrixKV, so any number of
// instances can serve the same users.

import { randomUUID } from 'node:crypto';
import { createServer, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import { connect, MatrixError } from 'matrixkv/client';

const SESSION_TTL_MS = 30 * 60_000;
const WINDOW_MS = 60_000;
const REQUESTS_PER_WINDOW = 100;
const COOKIE = /(?:^|; )session=([0-9a-f-]{36})(?:;|$)/;

interface Reply {
  readonly status: number;
  readonly text: string;
  readonly headers?: OutgoingHttpHeaders;
}

// When a node fails, the client retries its calls on the others, and applies each write once.
const endpoints = process.env['MKV_ENDPOINT'] ?? '127.0.0.1:8080,127.0.0.1:8081,127.0.0.1:8082';
const kv = await connect({ endpoints: endpoints.split(',') });

/** The first request of a window creates the counter, and the TTL ends the window. */
async function isWithinLimit(address: string | undefined): Promise<boolean> {
  const { value } = await kv.increment(`web/requests/${address}`, { ttlMs: WINDOW_MS });
  return value <= REQUESTS_PER_WINDOW;
}

/** A real application checks a password here, and adds `Secure` to the cookie. */
async function logIn(user: string | null): Promise<Reply> {
  if (!user) return { status: 400, text: 'Name a user: /login?user=ada' };
  const id = randomUUID();
  await kv.put(`web/sessions/${id}`, user, { ttlMs: SESSION_TTL_MS });
  const headers = { 'Set-Cookie': `session=${id}; Path=/; HttpOnly; SameSite=Lax` };
  return { status: 200, text: `Welcome, ${user}`, headers };
}

async function greet(id: string | undefined): Promise<Reply> {
  const session = id === undefined ? undefined : await kv.get(`web/sessions/${id}`);
  if (session === undefined) return { status: 401, text: 'Log in first' };
  // Unlike a put, this cannot bring back a session that has ended since the read.
  await kv.touch(session.key, { ttlMs: SESSION_TTL_MS });
  return { status: 200, text: `Hello, ${session.text}` };
}

async function logOut(id: string | undefined): Promise<Reply> {
  if (id !== undefined) await kv.delete(`web/sessions/${id}`);
  return { status: 200, text: 'Goodbye', headers: { 'Set-Cookie': 'session=; Path=/; Max-Age=0' } };
}

async function route({ method, url = '', headers, socket }: IncomingMessage): Promise<Reply> {
  if (!(await isWithinLimit(socket.remoteAddress))) {
    return { status: 429, text: 'Too many requests', headers: { 'Retry-After': WINDOW_MS / 1000 } };
  }
  const target = URL.parse(url, 'http://localhost');
  const id = COOKIE.exec(headers.cookie ?? '')?.[1];
  if (method === 'POST' && target?.pathname === '/login') {
    return await logIn(target.searchParams.get('user'));
  }
  if (method === 'POST' && target?.pathname === '/logout') return await logOut(id);
  if (method === 'GET' && target?.pathname === '/') return await greet(id);
  return { status: 404, text: 'Not found' };
}

/** An outage must not look like a missing session, or it would log everybody out. */
function toFailure(error: unknown): Reply {
  console.error(error);
  return { status: error instanceof MatrixError ? 503 : 500, text: 'Try again later' };
}

const port = Number(process.env['PORT'] ?? 3000);
createServer(async (request, response) => {
  const { status, text, headers } = await route(request).catch(toFailure);
  response.writeHead(status, { 'Content-Type': 'text/plain; charset=utf-8', ...headers });
  response.end(`${text}\n`);
}).listen(port, '127.0.0.1', () => console.log(`Listening on http://127.0.0.1:${port}`));
