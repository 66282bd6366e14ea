// The key-value operations of the public APIs. The request metrics, the unary gRPC calls and the
// client streams all follow from this table. Each name is a method of `GrpcKv` and of kv.proto.

/** Watches are not among them, because their duration says nothing about the node's latency. */
const ACCESS = {
  get: 'read',
  put: 'write',
  delete: 'write',
  increment: 'write',
  touch: 'write',
  batch: 'write',
  scan: 'read',
  count: 'read',
  grant: 'write',
  renew: 'write',
  revoke: 'write',
  listLeases: 'read',
  showLease: 'read',
  showLock: 'read',
} as const;

export type KvOperation = keyof typeof ACCESS;

// The keys of the table are its operations.
export const OPERATIONS = Object.keys(ACCESS) as readonly KvOperation[];

export function mapOperations<Value>(
  create: (name: KvOperation, isWrite: boolean) => Value,
): Record<KvOperation, Value> {
  const entries = OPERATIONS.map((name) => [name, create(name, ACCESS[name] === 'write')]);
  return Object.fromEntries(entries);
}
