// Calls etcd's API over one HTTP/2 connection. A client library would allocate more than the nodes.

import { once } from 'node:events';
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from 'node:http2';
import {
  Compare_CompareTarget,
  KV,
  Maintenance,
  Watch,
} from '../../src/lib/wire/gen/etcd/rpc_pb.ts';
import type { MessageCodec } from '../../src/lib/wire/protobuf/message-codec.ts';

interface Rpc<Init, Response> {
  readonly name: string;
  readonly request: MessageCodec<Init, unknown>;
  readonly response: MessageCodec<never, Response>;
}

/** The compression flag and the length of a gRPC message. */
const PREFIX_BYTES = 5;

export class KeyspaceClient {
  readonly #session: ClientHttp2Session;

  constructor(url: string) {
    this.#session = connect(url);
  }

  async isAtLeader(): Promise<boolean> {
    const { header, leader } = await this.#call('Maintenance', Maintenance.methods.status, {});
    return header?.memberId === leader;
  }

  range(key: Uint8Array): Promise<unknown> {
    return this.#call('KV', KV.methods.range, { key });
  }

  /** Resolves with the new revision. */
  async put(key: Uint8Array, value: Uint8Array): Promise<number> {
    return (await this.#call('KV', KV.methods.put, { key, value })).header?.revision ?? 0;
  }

  /** Kubernetes' update of a key that has this revision. Resolves with the new one. */
  async update(key: Uint8Array, value: Uint8Array, revision: number): Promise<number> {
    const targetUnion = { case: 'modRevision', value: revision } as const;
    const { header, succeeded } = await this.#call('KV', KV.methods.txn, {
      compare: [{ key, target: Compare_CompareTarget.MOD, targetUnion }],
      success: [{ request: { case: 'requestPut', value: { key, value } } }],
      failure: [{ request: { case: 'requestRange', value: { key } } }],
    });
    if (!succeeded) throw new Error(`The key does not have revision ${revision}`);
    return header?.revision ?? 0;
  }

  /** Resolves once the watch is created. The stream emits `data` for each further response. */
  async watch(key: Uint8Array): Promise<ClientHttp2Stream> {
    const { watch } = Watch.methods;
    const stream = this.#open('Watch', watch);
    const requestUnion = { case: 'createRequest', value: { key, prevKv: true } } as const;
    stream.write(frame(watch.request.encode({ requestUnion })));
    await once(stream, 'data');
    return stream;
  }

  close(): void {
    this.#session.destroy();
  }

  async #call<Init, Response>(
    service: string,
    rpc: Rpc<Init, Response>,
    request: NoInfer<Init>,
  ): Promise<Response> {
    const stream = this.#open(service, rpc).end(frame(rpc.request.encode(request)));
    const chunks: Buffer[] = [];
    stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    await once(stream, 'end');
    if (chunks.length === 0) throw new Error(`${rpc.name} has failed`);
    return rpc.response.decode(Buffer.concat(chunks).subarray(PREFIX_BYTES));
  }

  #open(service: string, { name }: { readonly name: string }): ClientHttp2Stream {
    return this.#session.request({
      ':method': 'POST',
      ':path': `/etcdserverpb.${service}/${name}`,
      'content-type': 'application/grpc',
      te: 'trailers',
    });
  }
}

function frame(message: Uint8Array): Buffer {
  const framed = Buffer.concat([new Uint8Array(PREFIX_BYTES), message]);
  framed.writeUInt32BE(message.length, 1);
  return framed;
}
