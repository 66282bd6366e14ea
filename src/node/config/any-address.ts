// `[::]` listens on every IPv4 and IPv6 address, but fails on a kernel without IPv6, where
// `0.0.0.0` is equivalent. The operator gives pods `[::]` without knowing where they will run.

import { createServer } from 'node:net';
import type { HostPort } from '../../lib/kernel/quantity.ts';

/** Replaces `[::]` with `0.0.0.0` if IPv6 is unavailable. Returns other addresses unchanged. */
export async function anyAddressOf(
  address: HostPort,
  hasIpv6: () => Promise<boolean> = canListenOnIpv6,
): Promise<HostPort> {
  if (address.host !== '::' || (await hasIpv6())) return address;
  return { ...address, host: '0.0.0.0' };
}

function canListenOnIpv6(): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.on('error', () => resolve(false));
    server.listen({ host: '::', port: 0 }, () => server.close(() => resolve(true)));
  });
}
