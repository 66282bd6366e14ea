// Reports every Raft message, store round and snapshot that a node sends, before any network fault
// affects it.

import type { Envelope, Transport } from '../../../src/node/core/transport/transport.ts';

export function watchedTransport(
  inner: Transport,
  {
    onSend,
    onStoreRound,
    onSnapshot,
  }: {
    readonly onSend: (envelope: Envelope) => void;
    readonly onStoreRound: () => void;
    readonly onSnapshot: (address: string) => void;
  },
): Transport {
  return {
    start: (handlers) => inner.start(handlers),
    call: (address, request, options) => {
      if (request.request?.case === 'confirmTerms') onStoreRound();
      return inner.call(address, request, options);
    },
    sendSnapshot: (address, options) => {
      onSnapshot(address);
      return inner.sendSnapshot(address, options);
    },
    identify: (identity) => inner.identify(identity),
    learn: (stores) => inner.learn(stores),
    hasMetStore: () => inner.hasMetStore(),
    close: () => inner.close(),
    send: (address, envelope) => {
      onSend(envelope);
      inner.send(address, envelope);
    },
  };
}
