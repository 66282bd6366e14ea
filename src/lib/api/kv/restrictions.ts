// Recognizes the fields by which a caller tries to restrict a write. A call must reject one that it
// does not apply, because it would otherwise change more than the caller asked for. Rejecting every
// unknown field is not possible, because applications pass their own objects.

import { invalid } from '../../kernel/errors.ts';

/** A kind of restriction, named after the client library's option if there is one. */
export type Restriction = keyof typeof RESTRICTIONS;

export interface WriteCall {
  /** The subject of the error message, such as `deleteRange`. */
  readonly name: string;
  /** The fields that the call applies. */
  readonly applies: readonly string[];
  /** The restrictions that the call does not support, each with the advice for its error. */
  readonly rejects: Readonly<Partial<Record<Restriction, string>>>;
}

interface Meaning {
  /** The names in our other APIs and in other stores: in lower case, without `-` and `_`. */
  readonly aliases: RegExp;
  /** Whether this value requests the restriction. By default, all but null and false do. */
  readonly isSet?: (value: unknown) => boolean;
}

const isGiven = (value: unknown): boolean => value !== null && value !== false;
const isNotFlag = (value: unknown): boolean => value !== null && typeof value !== 'boolean';

const RESTRICTIONS = {
  onlyIf: {
    aliases: new RegExp(
      '^(if|(only|create)?if(not?|none)?(match|exists?|absent|present|missing|new|equals?' +
        '|version|revision|value|unchanged|unmodified(since)?)|onlywhen|unless|absent' +
        '|(pre)?conditions?|conditionexpression|compare|cas|nx|xx|(create|update)only' +
        '|must(not)?exist|nooverwrite' +
        '|(expect(ed)?|prev(ious)?|old)(version|revision|index|value|exists?)' +
        '|checks?|fencingtoken)$',
    ),
  },
  // An application's own version, such as '1.2.0', is not a condition.
  version: {
    aliases: /^(revision|modrevision|etag)$/,
    isSet: (value) => typeof value !== 'object' && /^"?\d+"?$/.test(String(value)),
  },
  overwrite: {
    aliases: /^(replace|upsert|prevexist)$/,
    isSet: (value) => value === false || value === 'false',
  },
  ttlMs: {
    aliases:
      /^(ttl(s|secs?|seconds|millis)?|timetolive|expir(e|es|y|ation)(in|after|ttl)?(ms|seconds)?|ex|px)$/,
    // A date is more likely a field of the application's own record than a TTL.
    isSet: (value) => typeof value === 'number' || /^\d+ ?[a-z]*$/.test(textOf(value)),
  },
  keepTtl: { aliases: /^((keep|preserve)(ttl|lease|expiry)|ignorelease)$/ },
  by: { aliases: /^(amount|value|delta|step|incr(ement)?(by)?)$/, isSet: isNotFlag },
  lease: { aliases: /^leaseid$/, isSet: isNotFlag },
  dryRun: {
    aliases: /^(dry|simulate|preview|whatif|noop|(validate|count)only)$/,
    isSet: (value) => isGiven(value) && value !== 0 && value !== 'false',
  },
  limit: {
    aliases: /^(max(keys|count|items|deletes)?|count|take|first|last|offset|skip)$/,
    isSet: (value) => isGiven(value) && value !== Number.POSITIVE_INFINITY,
  },
  filter: {
    aliases:
      /^(keys?|where|match|pattern|glob|regexp?|suffix|except|excludes?|keep|olderthan|delimiter|range)$/,
  },
  prefix: { aliases: /^keyprefix$/ },
  start: {
    aliases:
      /^((from|begin|min|first|low(er)?)(key|bound)?|gte?|after|since|start(key|after|at)|rangestart)$/,
    isSet: isBound,
  },
  end: {
    aliases:
      /^((to|stop|max|last|high|upper)(key|bound)?|lte?|before|until|upto|through|end(key|before|at)|rangeend)$/,
    isSet: isBound,
  },
  keepAlive: { aliases: /^(auto)?renew$/, isSet: (value) => value === false },
  timeoutMs: { aliases: /^(timeout|wait|waitms)$/, isSet: () => true },
} as const satisfies Record<string, Meaning>;

/** Throws INVALID_ARGUMENT for a field that would restrict the write, and that the call ignores. */
export function rejectIgnoredRestrictions(fields: object, call: WriteCall): void {
  // The cast only permits looking up the names that the loop finds.
  const values = fields as Readonly<Record<string, unknown>>;
  for (const name in values) {
    if (call.applies.includes(name) || values[name] === undefined) continue;
    const typed = normalizeName(name);
    // The keys of the table are its restrictions.
    for (const restriction of Object.keys(call.rejects) as Restriction[]) {
      if (!expresses(restriction, { typed, value: values[name] })) continue;
      const option = restriction === 'version' ? 'onlyIf' : restriction;
      // If the supported option is set too, this field is probably just the source of its value.
      const isApplied = call.applies.includes(option) && values[option] !== undefined;
      if (isApplied) continue;
      const text = `${call.name} does not support ${JSON.stringify(name)}: ${call.rejects[restriction]}`;
      throw invalid(text);
    }
  }
}

/** The same advice for every way to write a condition. */
export function conditionAdvice(advice: string): WriteCall['rejects'] {
  return { onlyIf: advice, version: advice, overwrite: advice };
}

export function normalizeName(name: string): string {
  return name.toLowerCase().replaceAll(/[-_]/g, '');
}

/** Whether at most one letter is missing, added or wrong, or two adjacent letters are swapped. */
export function isTypoOf(name: string, { typed }: { readonly typed: string }): boolean {
  if (Math.abs(name.length - typed.length) > 1) return false;
  const meant = name.toLowerCase();
  let at = 0;
  while (at < meant.length && meant[at] === typed[at]) at += 1;
  const [rest, typedRest] = [meant.slice(at), typed.slice(at)];
  const swapped = rest.charAt(1) + rest.charAt(0) + rest.slice(2);
  return (
    [rest.slice(1), swapped].includes(typedRest) ||
    [rest, rest.slice(1)].includes(typedRest.slice(1))
  );
}

function expresses(
  restriction: Restriction,
  { typed, value }: { readonly typed: string; readonly value: unknown },
): boolean {
  const { aliases, isSet = isGiven }: Meaning = RESTRICTIONS[restriction];
  // Short names must match exactly, because many words, such as `env`, are one letter away.
  const isNamed =
    restriction.length <= 3 ? typed === restriction : isTypoOf(restriction, { typed });
  return (isNamed || aliases.test(typed)) && isSet(value);
}

function isBound(value: unknown): boolean {
  return typeof value === 'string' || ArrayBuffer.isView(value);
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : '';
}
