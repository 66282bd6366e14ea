// The values that a load generator writes. bench/systems/etcd-programs/load.go has the Go
// equivalent.

import { randomBytes } from 'node:crypto';

const POOL_BYTES = 2 ** 20;

/** Values are slices of one pool of random bytes, so they are incompressible. */
export function valueChoice(valueBytes: number): () => Uint8Array {
  const pool = randomBytes(POOL_BYTES + valueBytes);
  return () => {
    const from = Math.floor(Math.random() * POOL_BYTES);
    return pool.subarray(from, from + valueBytes);
  };
}
