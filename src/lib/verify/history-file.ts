// The history file format. It has one operation per line, so that one program can record a history,
// another can check it, and users can inspect it with grep and jq. The first line names the format.
// Every other line is a JSON object:
//
//   process    the caller; it runs one operation at a time (a scan page counts as one)
//   key        a string
//   operation  get, put or delete
//   arguments  "value" for a put; "if" for a write: "absent", "present" or the expected version;
//              "batch" for a write in a batch: the number of the batch;
//              "scan" for a get that is part of a scan: the number of the scan
//   result     for a get {"found":true,"value","version"} or {"found":false};
//              for a write {"applied","existed","version"}; null if there is no result
//   start, end nanoseconds since the start of the run; end is null if no response arrived
//   outcome    ok (has a result), fail (was not applied and never will be) or unknown
//
// If one operation ends in the nanosecond in which another starts, their order is unknown, so they
// count as concurrent. Unknown fields are rejected because a misspelled condition would change the
// verdict.

import { must } from '../kernel/assert.ts';
import { messageOf } from '../kernel/error-text.ts';
import { MatrixError } from '../kernel/errors.ts';
import {
  booleanIn,
  type JsonObject,
  numberIn,
  objectIn,
  parseObject,
  stringIn,
} from '../kernel/json-reader.ts';
import type { Action, Ending, Operation, Precondition, Result } from './history.ts';

const FORMAT = 'matrixkv-history';
const VERSION = 1;
const NANOSECONDS = 1_000_000;
/** The most operations that one process can hold and check, at about 500 bytes each. */
const OPERATIONS_MAX = 3_000_000;

const FIELDS = ['process', 'key', 'operation', 'arguments', 'result', 'start', 'end', 'outcome'];

/** The first line of a file. Like `operationLine`, it omits the line break. */
export function headerLine(): string {
  return JSON.stringify({ format: FORMAT, version: VERSION });
}

export function operationLine(operation: Operation): string {
  const { process, key, action, startMs, endMs, ending } = operation;
  return JSON.stringify({
    process,
    key,
    operation: action.type,
    arguments: argumentsOf(action),
    result: ending.type === 'ok' ? resultToJson(ending.result) : null,
    start: Math.round(startMs * NANOSECONDS),
    end: endMs === undefined ? null : Math.round(endMs * NANOSECONDS),
    outcome: ending.type,
  });
}

function argumentsOf(action: Action): JsonObject {
  if (action.type === 'get') return action.scan === undefined ? {} : { scan: action.scan };
  const { precondition, batch } = action;
  return {
    ...(action.type === 'put' ? { value: action.value } : {}),
    ...(precondition === undefined ? {} : { if: preconditionToJson(precondition) }),
    ...(batch === undefined ? {} : { batch }),
  };
}

function preconditionToJson(precondition: Precondition): string | number {
  return precondition.type === 'version' ? precondition.version : precondition.type;
}

function resultToJson(result: Result): JsonObject {
  if (result.type === 'absent') return { found: false };
  if (result.type === 'found') {
    return { found: true, value: result.value, version: result.version };
  }
  const { applied, existed, version } = result;
  return { applied, existed, version };
}

interface ReadOperation extends Omit<Operation, 'id' | 'start' | 'end'> {
  readonly startNs: number;
  readonly endNs: number | undefined;
}

/** Parses the lines of a file into a history. The lines after the header may be in any order. */
export class HistoryReader {
  readonly #operations: ReadOperation[] = [];
  #lines = 0;

  /** Throws INVALID_ARGUMENT with the line number and the problem. */
  push(line: string): void {
    this.#lines += 1;
    try {
      if (this.#lines === 1) checkHeader(line);
      else if (line.trim() !== '') this.#operations.push(parseOperation(line));
    } catch (error) {
      throw historyError(`line ${this.#lines} is invalid: ${messageOf(error)}`, error);
    }
    if (this.#operations.length <= OPERATIONS_MAX) return;
    throw historyError(`it has more than ${OPERATIONS_MAX} operations; split it by key`);
  }

  finish(): readonly Operation[] {
    if (this.#lines === 0) throw historyError('it is empty');
    return withPositions(this.#operations);
  }
}

function historyError(reason: string, cause?: unknown): MatrixError {
  return new MatrixError('INVALID_ARGUMENT', `Cannot read the history: ${reason}`, { cause });
}

function checkHeader(line: string): void {
  const header = parseObject(line);
  if (header['format'] !== FORMAT) {
    throw new Error(`the first line must be ${headerLine()}, not ${line.slice(0, 80)}`);
  }
  if (header['version'] === VERSION) return;
  throw new Error(`the version is ${String(header['version'])}, expected ${VERSION}`);
}

function parseOperation(line: string): ReadOperation {
  const json = parseObject(line);
  checkFields(json, FIELDS);
  const action = parseAction(json);
  const ending = parseEnding(json, action);
  const startNs = numberIn(json, 'start');
  const endNs = json['end'] === null ? undefined : numberIn(json, 'end');
  if (endNs === undefined && ending.type === 'ok')
    throw new Error('"end" is required when "outcome" is ok');
  if (endNs !== undefined && endNs < startNs) {
    throw new Error(`"end" is ${endNs}, before "start" at ${startNs}`);
  }
  return {
    process: numberIn(json, 'process'),
    key: stringIn(json, 'key'),
    action,
    startNs,
    endNs,
    startMs: startNs / NANOSECONDS,
    endMs: endNs === undefined ? undefined : endNs / NANOSECONDS,
    ending,
  };
}

function parseAction(json: JsonObject): Action {
  const type = stringIn(json, 'operation');
  const given = objectIn(json, 'arguments');
  switch (type) {
    case 'get':
      checkFields(given, ['scan']);
      return { type, ...(given['scan'] === undefined ? {} : { scan: numberIn(given, 'scan') }) };
    case 'put':
      checkFields(given, ['value', 'if', 'batch']);
      return { type, value: stringIn(given, 'value'), ...parseTerms(given) };
    case 'delete':
      checkFields(given, ['if', 'batch']);
      return { type, ...parseTerms(given) };
    default:
      throw new Error(`"operation" is ${JSON.stringify(type)}, expected get, put or delete`);
  }
}

function parseTerms(given: JsonObject): { precondition?: Precondition; batch?: number } {
  const batch = given['batch'] === undefined ? {} : { batch: numberIn(given, 'batch') };
  return { ...parsePrecondition(given['if']), ...batch };
}

function parsePrecondition(value: unknown): { precondition?: Precondition } {
  if (value === undefined) return {};
  if (value === 'absent' || value === 'present') return { precondition: { type: value } };
  if (typeof value === 'number') {
    return { precondition: { type: 'version', version: numberIn({ if: value }, 'if') } };
  }
  throw new Error(`"if" is ${JSON.stringify(value)}, expected "absent", "present" or a version`);
}

function parseEnding(json: JsonObject, action: Action): Ending {
  const type = stringIn(json, 'outcome');
  if (type === 'ok') return { type, result: parseResult(objectIn(json, 'result'), action) };
  if (type !== 'fail' && type !== 'unknown') {
    throw new Error(`"outcome" is ${JSON.stringify(type)}, expected ok, fail or unknown`);
  }
  if (json['result'] !== null) throw new Error(`"result" must be null when "outcome" is ${type}`);
  return { type };
}

function parseResult(json: JsonObject, action: Action): Result {
  if (action.type !== 'get') {
    checkFields(json, ['applied', 'existed', 'version']);
    const applied = booleanIn(json, 'applied');
    const existed = booleanIn(json, 'existed');
    return { type: 'written', applied, existed, version: numberIn(json, 'version') };
  }
  const isFound = booleanIn(json, 'found');
  checkFields(json, isFound ? ['found', 'value', 'version'] : ['found']);
  if (!isFound) return { type: 'absent' };
  return { type: 'found', value: stringIn(json, 'value'), version: numberIn(json, 'version') };
}

function checkFields(json: JsonObject, known: readonly string[]): void {
  const unknown = Object.keys(json).find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`the field ${JSON.stringify(unknown)} is unknown`);
}

/** Assigns positions in time order. Within one nanosecond, starts come before ends. */
function withPositions(operations: readonly ReadOperation[]): readonly Operation[] {
  const events = operations.flatMap(({ startNs, endNs }, id) => [
    { id, ns: startNs, rank: 0 },
    ...(endNs === undefined ? [] : [{ id, ns: endNs, rank: 1 }]),
  ]);
  events.sort((a, b) => a.ns - b.ns || a.rank - b.rank || a.id - b.id);
  const starts = new Map<number, number>();
  const ends = new Map<number, number>();
  events.forEach(({ id, rank }, position) => {
    (rank === 0 ? starts : ends).set(id, position + 1);
  });
  return operations.map(({ startNs: _startNs, endNs: _endNs, ...operation }, id) => ({
    ...operation,
    id,
    start: must(starts.get(id), () => `Operation ${id} has no start`),
    end: ends.get(id),
  }));
}
