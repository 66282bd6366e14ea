// The client-facing side of a node with `--auth`, on real sockets with real certificates and
// tokens, and a raw client for each protocol. The keys and the policy are in memory. The time of
// authentication moves only when a test advances `clock`.

import { once } from 'node:events';
import { mkdtemp, writeFile } from 'node:fs/promises';
import type { IncomingHttpHeaders } from 'node:http';
import { type Agent, request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after } from 'node:test';
import { createSecureContext } from 'node:tls';
import { Client, credentials, Metadata, type StatusObject, status } from '@grpc/grpc-js';
import { exportJWK, generateKeyPair, type JWTPayload, SignJWT } from 'jose';
import { dialOperations } from '../../../src/client/grpc-dial.ts';
import { AccessControl } from '../../../src/lib/auth/access-control.ts';
import type { Permission } from '../../../src/lib/auth/policy.ts';
import { must } from '../../../src/lib/kernel/assert.ts';
import { utf8 } from '../../../src/lib/kernel/bytes.ts';
import { SystemClock } from '../../../src/lib/kernel/clock.ts';
import { type Fields, NOOP_OBSERVER } from '../../../src/lib/kernel/observer.ts';
import {
  DAY_MS,
  TestAuthority,
  type TestCredentials,
  writeTlsDirectory,
} from '../../../src/lib/tls/testing/test-authority.ts';
import {
  type OperateRequestInit,
  type OperateResponse,
  Operations,
} from '../../../src/lib/wire/gen/matrixkv/v1/operations_pb.ts';
import { type Link, type LinkEvents, NOOP_EVENTS } from '../../../src/lib/wire/streams/link.ts';
import { ANONYMOUS_LIMITS } from '../../../src/lib/wire/tcp/anonymous-connections.ts';
import { connectTls } from '../../../src/lib/wire/tcp/connector.ts';
import { dialTcp, toStreamMethod } from '../../../src/lib/wire/tcp/tcp-streams.ts';
import { startMemoryNode } from '../../../src/node/server/testing/memory-node.ts';
import { MemoryPolicy } from '../../../src/node/server/testing/memory-policy.ts';
import { ManualClock } from '../../../src/node/server/testing/memory-services.ts';
import { openSecurity } from '../../../src/node/wiring/node-security.ts';
import { makeDirectory, removeDirectory } from '../../harness/temporary-directory.ts';
import { OperationStream } from './operation-stream.ts';

export const ISSUER = 'https://kubernetes.example';
export const AUDIENCE = 'matrixkv/demo';
export const ACCOUNT = 'system:serviceaccount:shop:app';
export const authority = await TestAuthority.create();
const nodeFiles = await authority.issue('matrixkv://demo/node');
const root = await makeDirectory();
after(() => removeDirectory(root));

/** What a client presents. */
export interface Presented {
  readonly token?: string;
  readonly files?: TestCredentials;
}

export interface HttpCall extends Presented {
  readonly method?: string;
  readonly body?: string | undefined;
  readonly headers?: Readonly<Record<string, string>>;
  /** By default the request has its own connection, which starts on the fast path. */
  readonly agent?: Agent;
}

export interface HttpResult {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export type AuthNode = Awaited<ReturnType<typeof startAuthNode>>;

export function onPrefix(type: 'read' | 'write', prefix: string): Permission {
  return { type, prefix: utf8(prefix) };
}

/** A key of the issuer of service account tokens. */
export async function createSigner(kid: string, alg = 'ES256') {
  const { publicKey, privateKey } = await generateKeyPair(alg);
  const sign = (claims: Readonly<Record<string, unknown>> = {}): Promise<string> => {
    const exp = Math.floor(Date.now() / 1000) + 3600;
    const payload: JWTPayload = { iss: ISSUER, aud: [AUDIENCE], sub: ACCOUNT, exp, ...claims };
    return new SignJWT(payload).setProtectedHeader({ alg, kid }).sign(privateKey);
  };
  return { jwk: { ...(await exportJWK(publicKey)), kid, alg, use: 'sig' }, sign };
}

/** With `isAuth: false`, the node runs with `--tls prefer` and without `--auth`. */
export async function startAuthNode({
  isAuth = true,
  anonymousLimits = ANONYMOUS_LIMITS,
  limits = {},
} = {}) {
  const directory = await mkdtemp(join(root, 'node-'));
  const keysFile = join(directory, 'keys.json');
  const signer = await createSigner('first');
  await writeTlsDirectory(directory, nodeFiles);
  await writeFile(keysFile, JSON.stringify({ keys: [signer.jwk] }));
  const clock = new ManualClock();
  clock.advance(Date.now());
  const auditLines: Fields[] = [];
  const record = (fields: Fields, message: string): unknown =>
    auditLines.push({ ...fields, message });
  const auditLog = { ...NOOP_OBSERVER.log, info: record, warn: record };
  const serviceAccounts = { keysFile, issuer: ISSUER, audience: AUDIENCE };
  const opened = await openSecurity(
    {
      clusterId: 'demo',
      name: 'node0',
      tls: { mode: isAuth ? 'require' : 'prefer', directory },
      ...(isAuth && { auth: { maxAgeMs: DAY_MS, serviceAccounts } }),
    },
    {
      clock,
      threadMs: () => 0,
      observer: NOOP_OBSERVER,
      onPlaintextCredentials: (socket, header) => access.auditExposure(socket, header),
    },
  );
  const security = must(opened, 'TLS is on');
  const policy = new MemoryPolicy(clock);
  const access = new AccessControl({
    clock,
    observer: NOOP_OBSERVER,
    auditLog,
    verifiers: security.verifiers,
    policy: isAuth ? policy : undefined,
  });
  const node = await startMemoryNode({
    tls: security.tls,
    policy,
    access,
    anonymousLimits,
    limits,
    onPeerStream: (link) => ({ ...NOOP_EVENTS, onFrame: () => link.end() }),
  });
  after(() => node.close());
  const clientAddress = `127.0.0.1:${node.port}`;
  return {
    ...node,
    clientAddress,
    security,
    policy,
    clock,
    signer,
    auditLines,
    directory,
    keysFile,
    nodeFiles,
    addresses: [clientAddress, node.peerAddress],
    https: (path: string, call: HttpCall = {}) => https({ port: node.port, path }, call),
    /** Gives the user a role of the same name, and returns a new API token. */
    addUser: async (name: string, ...permissions: Permission[]): Promise<string> => {
      await policy.change({ type: 'grant-permissions', role: { name, permissions } });
      await policy.change({ type: 'grant-roles', user: { name, roles: [name] } });
      return (await policy.createToken({ user: name, description: '', ttlMs: DAY_MS / 2 })).secret;
    },
  };
}

async function https(target: { port: number; path: string }, call: HttpCall): Promise<HttpResult> {
  const { method = 'GET', body, token, files, agent = false } = call;
  const headers = {
    connection: 'keep-alive',
    ...(token !== undefined && { authorization: `Bearer ${token}` }),
    ...(body !== undefined && { 'content-length': Buffer.byteLength(body) }),
    ...call.headers,
  };
  const tls = { ...files, ca: authority.cert };
  const sent = request({ ...target, ...tls, host: '127.0.0.1', method, headers, agent });
  const [response] = await once(sent.end(body), 'response');
  return { status: response.statusCode, headers: response.headers, body: await text(response) };
}

/** A grpc-js client. `call` resolves with OK at the first response, or with the status. */
export function grpcCaller(address: string, { token, files }: Presented, isPlain = false) {
  const secure = credentials.createFromSecureContext(contextOf(files));
  const options = { 'grpc.ssl_target_name_override': 'localhost', 'grpc.enable_http_proxy': 0 };
  const client = new Client(address, isPlain ? credentials.createInsecure() : secure, options);
  after(() => client.close());
  const metadata = new Metadata();
  if (token !== undefined) metadata.set('authorization', `Bearer ${token}`);
  const open = (path: string) =>
    client
      .makeBidiStreamRequest(
        path,
        (bytes: Uint8Array) => Buffer.from(bytes),
        (bytes) => bytes,
        metadata,
      )
      .on('error', () => {});
  const call = (path: string, message: Uint8Array): Promise<string> =>
    new Promise((resolve) => {
      const stream = open(path);
      stream.on('data', () => {
        resolve('OK');
        // An open watch would keep calling the service during later checks.
        stream.cancel();
      });
      stream.on('status', ({ code, details }: StatusObject) => {
        // A response may still be waiting in the stream, but an error is final.
        resolve(code === status.OK ? 'OK' : `${status[code]}: ${details}`);
      });
      stream.end(message);
    });
  return { open, call };
}

/** A client stream with any certificate or none. `send` presents a token. */
export function openStream(
  address: string,
  { protocol, files }: { readonly protocol: 'native' | 'grpc' } & Pick<Presented, 'files'>,
): OperationStream {
  const secureContext = contextOf(files);
  const options = { secureContext };
  const dial = (events: LinkEvents<OperateResponse>): Link<OperateRequestInit> => {
    if (protocol === 'grpc') return dialOperations({ address, secureContext }, events);
    return dialTcp(
      {
        address,
        clock: new SystemClock(),
        prefaceTimeoutMs: 60_000,
        stream: toStreamMethod<OperateRequestInit, OperateResponse>(
          Operations,
          Operations.methods.operate,
        ),
        connect: (place, signal) => connectTls(place, { options, signal, verify: () => undefined }),
        dialGrpc: () => must<never>(undefined, 'The node did not respond in the native protocol'),
      },
      events,
    );
  };
  const stream = new OperationStream(dial);
  after(() => stream.close());
  return stream;
}

function contextOf(files: TestCredentials | undefined) {
  return createSecureContext({ ...files, ca: authority.cert });
}
