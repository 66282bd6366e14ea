import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MatrixError } from '../../../../lib/kernel/errors.ts';
import { ManualClock } from '../../../server/testing/memory-services.ts';
import { Passwords } from './passwords.ts';

/** Of the passwords `right` and `changed`. */
const HASH = Buffer.from('$2b$04$JpvnLDX5oc/S5fglICFyAOWjAR5odIdzllW8BM/WAoHJ/Qf/zwetK');
const CHANGED = Buffer.from('$2b$04$.7XfpCvcs9jKnaY/FaIzguFDaGmic3jo1Vd2MI3f86qFqKoc1bNhm');
const callOf = (keyspace: string) => ({ keyspace, deadline: 10_000 });

/** bcrypt's threads cannot respond before the event loop turns, and microtasks come first. */
async function needsBcrypt(check: Promise<unknown>): Promise<boolean> {
  let isDone = false;
  void check.then(() => {
    isDone = true;
  });
  for (let step = 0; step < 10_000; step += 1) await Promise.resolve();
  return !isDone;
}

test('a burst of logins with one password runs bcrypt once', async () => {
  const passwords = new Passwords(new ManualClock());
  const burst = Array.from({ length: 250 }, () => passwords.matches('right', HASH, callOf('a')));
  await burst[0];
  assert.equal(await needsBcrypt(Promise.all(burst)), false);
  assert.deepEqual(new Set(await Promise.all(burst)), new Set([true]));
  assert.equal(await passwords.matches('right', CHANGED, callOf('a')), false);
});

test('each wrong password costs a bcrypt, and a known one does not overtake it', async () => {
  const passwords = new Passwords(new ManualClock());
  const check = (password: string) => passwords.matches(password, HASH, callOf('a'));
  assert.deepEqual([await check('right'), await check('wrong')], [true, false]);
  const [wrong, right] = [check('wrong'), check('right')];
  assert.equal(await needsBcrypt(Promise.race([wrong, right])), true);
  assert.deepEqual([await wrong, await right], [false, true]);
});

test("a flood of wrong passwords holds few requests, and delays no other keyspace's login", async () => {
  const passwords = new Passwords(new ManualClock());
  const abort = new AbortController();
  const results: (boolean | string)[] = [];
  const flood = Array.from({ length: 4096 }, (_, at) =>
    passwords
      .matches(`wrong ${at}`, HASH, { ...callOf('a'), signal: abort.signal })
      .catch((error: unknown) => MatrixError.from(error).code)
      .then((result) => results.push(result)),
  );
  assert.equal(await passwords.matches('right', HASH, callOf('b')), true);
  const [checked, rejected] = [false, 'OVERLOADED'].map((one) =>
    results.filter((result) => result === one),
  );
  abort.abort();
  await Promise.all(flood);
  assert.equal(rejected?.length, 4096 - 1024 - 1);
  assert.ok((checked?.length ?? 0) < 1024, 'It has not waited for the flood');
});
