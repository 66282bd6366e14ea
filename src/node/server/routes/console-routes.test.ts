import assert from 'node:assert/strict';
import { get, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { writeConsoleFiles } from '../testing/console-files.ts';
import { startTestServer } from '../testing/memory-services.ts';

const BROWSER = { accept: 'text/html,*/*;q=0.8', 'user-agent': 'Mozilla/5.0 (X11; Linux x86_64)' };

async function startConsole() {
  return await startTestServer({ consoleDirectory: await writeConsoleFiles() });
}

/** Unlike fetch, this sends the path and the headers unchanged. */
function rawGet(url: string, path: string, headers = {}): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    get(url, { path, headers, agent: false }, resolve).on('error', reject);
  });
}

test('the page has a strict Content-Security-Policy and cannot be framed', async () => {
  const { fetch } = await startConsole();
  const page = await fetch('/console/');
  assert.match(await page.text(), /<title>Console/);
  assert.equal(page.headers.get('content-type'), 'text/html; charset=utf-8');
  const policy = page.headers.get('content-security-policy') ?? '';
  assert.match(policy, /default-src 'none'; script-src 'self';.*frame-ancestors 'none'/);
  assert.doesNotMatch(policy, /unsafe|\*|data:/);
  assert.equal(page.headers.get('x-content-type-options'), 'nosniff');
});

test('a browser that opens / is redirected, and programs get the route list', async () => {
  const { url } = await startConsole();
  const redirected = await rawGet(url, '/', BROWSER);
  assert.deepEqual([redirected.statusCode, redirected.headers.location], [302, 'console/']);
  redirected.resume();
  for (const headers of [
    {},
    { accept: '*/*', 'user-agent': BROWSER['user-agent'] },
    { accept: 'text/html, image/gif, image/jpeg, *; q=.2', 'user-agent': 'Java/17.0.15' },
  ]) {
    assert.equal(JSON.parse(await text(await rawGet(url, '/', headers))).name, 'MatrixKV');
  }
});

test('files are compressed only on request, and revalidated by their ETag', async () => {
  const { url, fetch } = await startConsole();
  const compressed = await fetch('/console/app.js');
  assert.equal(compressed.headers.get('content-encoding'), 'gzip');
  assert.equal(await compressed.text(), 'export {};');
  for (const headers of [{}, { 'accept-encoding': 'br, gzip;q=0' }]) {
    assert.equal(await text(await rawGet(url, '/console/app.js', headers)), 'export {};');
  }
  const headers = { 'if-none-match': compressed.headers.get('etag') ?? '' };
  assert.equal((await fetch('/console/app.js', { headers })).status, 304);
  assert.equal((await fetch('/console/', { headers })).status, 200);
});

test('no path reaches a file outside the console directory', async () => {
  const { url } = await startConsole();
  for (const name of ['../secret.js', '..%2Fsecret.js', '%2E%2E%5Csecret.js', 'constructor']) {
    const response = await rawGet(url, `/console/${name}`);
    assert.equal(response.statusCode, 404, name);
    response.resume();
  }
});

test('a build without the console names the remedy', async () => {
  const consoleDirectory = new URL('missing/', await writeConsoleFiles());
  const { fetch } = await startTestServer({ consoleDirectory });
  assert.match((await (await fetch('/console/')).json()).error, /run `npm ci` to build it/);
});
