// Adapts the client library to a node's `KvService`, so that the same workload and checks apply to
// both. Deadlines use the client's clock and are enforced, because an application can expect every
// library call to end.

import type { Client } from '../../../src/client/client.ts';
import type {
  Precondition,
  ScanItem,
  ScanRequest,
  ScanResult,
} from '../../../src/lib/api/kv/kv-types.ts';
import { keyAfter } from '../../../src/lib/kernel/bytes.ts';
import type { Clock } from '../../../src/lib/kernel/clock.ts';
import type { CallContext } from '../../../src/node/core/routing/call-context.ts';
import type { KeyService } from '../world/targets.ts';

export interface LibraryKvOptions {
  /** Called for each request, because the application may restart with a new client. */
  readonly client: () => Client;
  readonly clock: Clock;
  readonly onLate: (error: Error) => void;
}

/** How long a call may overrun its deadline. The library checks deadlines in batches. */
const LATE_MS_MAX = 10;

export function libraryKv({ client, clock, onLate }: LibraryKvOptions): KeyService {
  const timeOf = ({ deadline }: CallContext): { readonly timeoutMs: number } => {
    return { timeoutMs: deadline - clock.now() };
  };
  const inTime = <Answer>(answer: Promise<Answer>, { deadline }: CallContext): Promise<Answer> => {
    const late = clock.after(deadline - clock.now() + LATE_MS_MAX, () =>
      onLate(new Error(`A call of the library goes on ${LATE_MS_MAX} ms after its deadline`)),
    );
    return answer.finally(() => late.cancel());
  };
  return {
    get: async (key, context) => {
      const item = await inTime(client().get(key, timeOf(context)), context);
      return item === undefined ? { found: false } : { found: true, ...fieldsOf(item) };
    },
    put: ({ key, value, precondition }, context) =>
      inTime(client().put(key, value, { ...timeOf(context), ...onlyIf(precondition) }), context),
    delete: ({ key, precondition }, context) =>
      inTime(client().delete(key, { ...timeOf(context), ...onlyIf(precondition) }), context),
    batch: (writes, context) => {
      const conditional = writes.map((write) => {
        const { type, key, precondition } = write;
        if (type === 'check') return { type, key, onlyIf: precondition };
        if (type === 'increment') return write;
        const fields = { key, ...onlyIf(precondition) };
        return type === 'put'
          ? { type, value: write.value, ...fields }
          : { type: 'delete' as const, ...fields };
      });
      return inTime(client().batch(conditional, timeOf(context)), context);
    },
    scan: async (request, context) => {
      const items: ScanItem[] = [];
      const scan = client().scan({ ...request, ...timeOf(context) });
      for await (const item of scan) items.push(fieldsOf(item));
      return resultOf(items, request);
    },
    count: async (range, context) => {
      return { count: await client().count({ ...range, ...timeOf(context) }) };
    },
  };
}

function onlyIf(precondition: Precondition | undefined): { readonly onlyIf?: Precondition } {
  return precondition === undefined ? {} : { onlyIf: precondition };
}

function fieldsOf({ key, value, version }: ScanItem): ScanItem {
  return { key, value, version };
}

/** A scan that stopped at its limit gives no information about the remaining keys. */
export function resultOf(items: readonly ScanItem[], { limit, reverse }: ScanRequest): ScanResult {
  const last = items.at(-1);
  if (last === undefined || items.length < limit) return { items };
  return { items, next: reverse ? last.key : keyAfter(last.key) };
}
