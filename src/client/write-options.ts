// Lists the options of each write call, and rejects a condition, lifetime or other restriction that
// the call would silently ignore: in its options, in a batch entry, or in a surplus argument.

import { types } from 'node:util';
import {
  conditionAdvice,
  rejectIgnoredRestrictions,
  type WriteCall,
} from '../lib/api/kv/restrictions.ts';
import { invalid } from '../lib/kernel/errors.ts';

const CALL = ['timeoutMs', 'signal'];
const ENTRY = ['type', 'key', 'value', 'onlyIf'];
const LIFETIME = ['ttlMs', 'lease', 'keepTtl'];

const USE_ONLY_IF = conditionAdvice(
  `did you mean "onlyIf"? It takes { type: 'absent' }, { type: 'present' } or { type: 'version', version }`,
);
const NO_DRY_RUN = { dryRun: 'it has no dry run' };
const USE_LIFETIME = {
  ttlMs: 'did you mean "ttlMs"?',
  lease: 'did you mean "lease"?',
  keepTtl: 'did you mean "keepTtl"?',
};
const PUT = { ...USE_ONLY_IF, ...USE_LIFETIME, ...NO_DRY_RUN };
const NO_LIFETIME = lifetimeAdvice('only a put has a lifetime');
const DELETE = { ...USE_ONLY_IF, ...NO_LIFETIME, ...NO_DRY_RUN };
const UNCONDITIONAL = { ...conditionAdvice('it takes no condition'), ...NO_DRY_RUN };
const USE_SCAN = 'it deletes the whole range, so scan the keys and delete them in a batch';

export const WRITE_CALLS = {
  put: { name: 'put', applies: [...CALL, 'onlyIf', ...LIFETIME], rejects: PUT },
  delete: { name: 'delete', applies: [...CALL, 'onlyIf'], rejects: DELETE },
  putEntry: { name: 'A put in a batch', applies: [...ENTRY, ...LIFETIME], rejects: PUT },
  otherEntry: { name: 'A delete or check in a batch', applies: ENTRY, rejects: DELETE },
  increment: {
    name: 'increment',
    applies: [...CALL, 'type', 'key', 'by', 'ttlMs'],
    rejects: {
      ...UNCONDITIONAL,
      by: 'did you mean "by"?',
      ttlMs: USE_LIFETIME.ttlMs,
      lease: 'put the key under the lease first, and increments keep it',
    },
  },
  touch: {
    name: 'touch',
    applies: [...CALL, 'onlyIf', 'ttlMs'],
    rejects: { ...PUT, lease: 'only a put can bind a key to a lease', keepTtl: 'it sets the TTL' },
  },
  compareAndSet: {
    name: 'compareAndSet',
    applies: [...CALL, ...LIFETIME],
    rejects: { ...PUT, ...conditionAdvice('its only condition is the version of the change') },
  },
  change: {
    name: 'The change of compareAndSet',
    applies: ['version', 'value'],
    rejects: { ...UNCONDITIONAL, ...lifetimeAdvice('pass it in the options, after the change') },
  },
  batch: {
    name: 'batch',
    applies: CALL,
    rejects: {
      ...conditionAdvice('set onlyIf on an entry, or add a check'),
      ...lifetimeAdvice('set ttlMs or lease on each put'),
      ...NO_DRY_RUN,
    },
  },
  transaction: {
    name: 'transaction',
    applies: CALL,
    rejects: {
      ...conditionAdvice('read a key to make it a condition'),
      ...lifetimeAdvice('set ttlMs or lease on each put'),
      ...NO_DRY_RUN,
    },
  },
  deleteRange: {
    name: 'deleteRange',
    applies: [...CALL, 'prefix', 'start', 'end', 'all'],
    rejects: {
      ...conditionAdvice(USE_SCAN),
      ...lifetimeAdvice(USE_SCAN),
      limit: USE_SCAN,
      filter: USE_SCAN,
      prefix: 'did you mean "prefix"?',
      start: 'did you mean "start"?',
      end: 'did you mean "end"?',
      dryRun: 'use count() to see how many keys it would delete',
    },
  },
  grant: {
    name: 'grant',
    applies: [...CALL, 'ttlMs', 'keepAlive'],
    rejects: { ...UNCONDITIONAL, keepAlive: 'did you mean "keepAlive"?' },
  },
  renew: {
    name: 'renew',
    applies: CALL,
    rejects: { ...UNCONDITIONAL, ttlMs: 'a lease keeps the TTL of its grant' },
  },
  revoke: { name: 'revoke', applies: CALL, rejects: UNCONDITIONAL },
  proclaim: {
    name: 'proclaim',
    applies: CALL,
    rejects: { ...UNCONDITIONAL, ...lifetimeAdvice('the key keeps the lease of the lock') },
  },
  lock: {
    name: 'A lock',
    applies: [...CALL, 'ttlMs', 'value'],
    rejects: {
      ...UNCONDITIONAL,
      ttlMs: USE_LIFETIME.ttlMs,
      timeoutMs: 'did you mean "timeoutMs"?',
      lease: 'it has its own lease',
      keepAlive: 'it is renewed until it is released',
    },
  },
} as const satisfies Record<string, WriteCall>;

/** Tags an item's value with its version, so that even `{ ...item }` is recognized as an item. */
const ITEM_VERSION = Symbol.for('matrixkv.itemVersion');
/** An item's fields that describe the stored key. They are not options if it is passed back. */
const ITEM_FIELDS = ['version', 'ttlMs'];

export function markItemValue(value: Uint8Array, version: number): Uint8Array {
  return Object.defineProperty(value, ITEM_VERSION, { value: version });
}

/** Whether the fields are those of an item or a watch event, with its value and version. */
export function isPassedBack(fields: object): boolean {
  if (!('version' in fields && 'value' in fields)) return false;
  return 'isInitial' in fields || Object(fields.value)[ITEM_VERSION] === (fields.version ?? null);
}

/** Throws INVALID_ARGUMENT for a restriction among the fields that the call would ignore. */
export function checkFields(fields: object, call: WriteCall): void {
  const applies = isPassedBack(fields) && [...call.applies, ...ITEM_FIELDS];
  rejectIgnoredRestrictions(fields, applies ? { ...call, applies } : call);
}

/** Checks the options of a call, and the arguments that follow them. */
export function checkOptions(
  call: WriteCall,
  [options, ...surplus]: readonly [options: unknown, ...surplus: unknown[]],
): void {
  if (isFromIteration([options, ...surplus])) return;
  checkArgument(options, call);
  for (const argument of surplus) checkSurplus(argument, call);
}

/** Checks a value in a position that the call does not read. */
export function checkSurplus(argument: unknown, call: WriteCall): void {
  const advice = 'this argument is ignored, so check the signature of the call';
  const rejects = Object.fromEntries(Object.keys(call.rejects).map((name) => [name, advice]));
  checkArgument(argument, { name: call.name, applies: [], rejects });
}

/** Rejects a range end or a signal as a further argument, where other APIs would take them. */
export function checkRangeSurplus(surplus: readonly unknown[]): void {
  if (isFromIteration(surplus)) return;
  for (const argument of surplus) {
    if (typeof argument === 'string' || ArrayBuffer.isView(argument) || Object(argument).signal) {
      throw invalid(
        'deleteRange takes one object with its range and options: { start, end, signal }',
      );
    }
    checkSurplus(argument, WRITE_CALLS.deleteRange);
  }
}

/** `keys.forEach(kv.delete, kv)` also passes an index and the collection. */
function isFromIteration([index, collection]: readonly unknown[]): boolean {
  if (typeof index === 'object' || collection === undefined) return false;
  return Array.isArray(collection) || types.isSet(collection) || types.isMap(collection);
}

function checkArgument(argument: unknown, call: WriteCall): void {
  if (typeof argument === 'number' || typeof argument === 'bigint') {
    throw invalid(`${call.name} takes no bare number such as ${argument}: pass options by name`);
  }
  // Redis takes 'NX' and 'EX' in this position.
  if (typeof argument === 'string') checkWord(argument, call);
  if (typeof argument !== 'object' || argument === null || ArrayBuffer.isView(argument)) return;
  if (Array.isArray(argument)) {
    // Only a list of conditions or checks restricts anything.
    for (const element of argument) checkIsNoCondition(Object(element), call);
    return;
  }
  if ('revoke' in argument) throw invalid('A lease is not a set of options: pass { lease }');
  checkIsNoCondition(argument, call);
  checkFields(argument, call);
}

function checkWord(word: string, call: WriteCall): void {
  checkIsNoCondition({ type: word }, call);
  if (/^\d+ ?[a-z]*$/.test(word)) {
    throw invalid(`${call.name} takes no bare value such as "${word}": pass options by name`);
  }
  rejectIgnoredRestrictions({ [word]: 1 }, { ...call, applies: [] });
}

function checkIsNoCondition({ type }: { readonly type?: unknown }, call: WriteCall): void {
  if (type !== 'absent' && type !== 'present' && type !== 'version' && type !== 'check') return;
  const advice = type === 'check' ? 'a check is an entry of a batch' : call.rejects.onlyIf;
  throw invalid(`${call.name} does not support a condition in place of its options: ${advice}`);
}

function lifetimeAdvice(advice: string): WriteCall['rejects'] {
  return { ttlMs: advice, lease: advice, keepTtl: advice };
}
