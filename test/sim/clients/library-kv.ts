// The client library with the face of a node, so that whoever calls nodes can call through it as
// well, and is judged alike. Deadlines are moments on the clock of the client, and kept: of a
// library a program may expect that each call ends.

import type { Client } from '../../../src/client/client.ts';
import { keyAfter } from '../../../src/kernel/bytes.ts';
import type { Clock } from '../../../src/kernel/clock.ts';
import type {
  Precondition,
  ScanItem,
  ScanRequest,
  ScanResult,
} from '../../../src/kernel/kv-types.ts';
import type { CallContext, KvService } from '../../../src/node/routing/services.ts';

export interface LibraryKvOptions {
  /** Asked anew for each call: a program may begin again with another one. */
  readonly client: () => Client;
  readonly clock: Clock;
  readonly onLate: (error: Error) => void;
}

/** How much later than its deadline a call may end: deadlines are looked at together. */
const LATE_MS_MAX = 10;

export function libraryKv({ client, clock, onLate }: LibraryKvOptions): KvService {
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
      const conditional = writes.map((write) => ({ ...write, ...onlyIf(write.precondition) }));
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

/** A scan that ended at its limit says nothing about the keys behind. */
function resultOf(items: readonly ScanItem[], { limit, reverse }: ScanRequest): ScanResult {
  const last = items.at(-1);
  if (last === undefined || items.length < limit) return { items };
  return { items, next: reverse ? last.key : keyAfter(last.key) };
}
