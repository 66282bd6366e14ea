// The clients of "Connect from outside Kubernetes" in docs/operate/kubernetes-security.md. They
// reach a cluster through one address, and cannot use the addresses that its nodes advertise.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { connect as connectHttp2 } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import { promisify } from 'node:util';
import { runMkv } from '../../src/cli/testing/run-mkv.ts';
import { type Client, connect } from '../../src/client/connect.ts';
import { utf8 } from '../../src/lib/kernel/bytes.ts';
import { KV } from '../../src/lib/wire/gen/etcd/rpc_pb.ts';

export const OUTSIDE_PREFIX = 'outside/';
const CALL_MS = 60_000;

export interface Entrance {
  readonly host: string;
  readonly port: number;
  readonly ca: string;
}

/** The token may read and write `OUTSIDE_PREFIX`. The caller closes the client. */
export async function useNativeClients(entrance: Entrance, token: string): Promise<Client> {
  const { host, port, ca } = entrance;
  const endpoint = `https://${host}:${port}`;
  const key = `${OUTSIDE_PREFIX}greeting`;
  await using folder = await mkdtempDisposable(join(tmpdir(), 'matrixkv-outside-'));
  const [caFile, tokenFile] = [join(folder.path, 'ca.crt'), join(folder.path, 'token')];
  await Promise.all([writeFile(caFile, ca), writeFile(tokenFile, token)]);
  const flags = ['--endpoint', endpoint, '--tls-dir', folder.path, '--token-file', tokenFile];
  for (const command of [['set', key, 'hello'], ['scan', OUTSIDE_PREFIX], ['status']]) {
    const { code, out, notes } = await runMkv([...flags, ...command], { environment: {} });
    assert.equal(code, 0, `mkv ${command[0]}: ${out}${notes}`);
  }
  const curl = ['-sS', '--noproxy', host, '--max-time', `${CALL_MS / 1000}`, '--cacert', caFile];
  const request = ['--oauth2-bearer', token, `${endpoint}/v1/kv/${key}`];
  assert.equal((await promisify(execFile)('curl', [...curl, ...request])).stdout, 'hello');
  return await connect({ endpoints: [endpoint], tls: { ca }, token, timeoutMs: CALL_MS });
}

/** After its first call, the client knows the leader's address and fails to reach it. */
export async function useLibrary(kv: Client): Promise<void> {
  for (let index = 0; index < 20; index += 1) {
    const key = `${OUTSIDE_PREFIX}${index}`;
    await kv.put(key, key);
    assert.equal((await kv.get(key))?.text, key);
  }
}

const ALL_KEYS = { key: utf8('\0'), rangeEnd: utf8('\0') };

/** Counts the keys of a keyspace over gRPC, like an etcd client for which `name` resolves. */
export async function countEtcdKeys(
  entrance: Entrance,
  { name, ...pair }: { readonly name: string; readonly cert: string; readonly key: string },
  range: { readonly key: Uint8Array; readonly rangeEnd?: Uint8Array } = ALL_KEYS,
): Promise<number> {
  const session = connectHttp2(`https://${name}:${entrance.port}`, {
    createConnection: () =>
      connectTls({ ...entrance, ...pair, servername: name, ALPNProtocols: ['h2'] }),
  });
  // A failed connection also fails the call.
  session.on('error', () => {});
  try {
    const { request, response } = KV.methods.range;
    const message = request.encode({ ...range, countOnly: true });
    const headers = { ':method': 'POST', ':path': '/etcdserverpb.KV/Range' };
    const signal = AbortSignal.timeout(CALL_MS);
    const call = session.request({ ...headers, 'content-type': 'application/grpc' }, { signal });
    let failure: unknown;
    call.on('response', (received) => {
      failure = decodeURI(`${received['grpc-message']}`);
    });
    call.end(Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]));
    const body = Buffer.concat(await call.toArray());
    assert.ok(body.length > 0, `The call has no response: ${failure}`);
    return Number(response.decode(body.subarray(5)).count);
  } finally {
    session.close();
  }
}
