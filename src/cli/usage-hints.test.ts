import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runMkv } from './testing/run-mkv.ts';
import { COMMAND_HINTS } from './usage-hints.ts';

/** The endpoint is invalid, so a command that is accepted by mistake contacts nobody. */
const mkv = (line: string) => runMkv(line.split(' '), { environment: { MKV_ENDPOINT: '?' } });

async function assertHints(cases: Readonly<Record<string, RegExp>>): Promise<void> {
  for (const [line, hint] of Object.entries(cases)) {
    const { code, notes } = await mkv(line);
    assert.equal(code, 2, line);
    assert.match(notes, hint, line);
    assert.equal(notes.match(/^\(/gm)?.length, 1, notes);
  }
}

test('a command of etcdctl, redis-cli or kubectl gets its counterpart', async () => {
  await assertHints({
    'put a b': /unknown command 'put'\n\(Use mkv set KEY VALUE\. .*--keyspace/,
    'put a b --lease=1': /mkv set/,
    '-o json del a': /unknown command 'del'\n\(Use mkv delete KEY\. .*--keyspace/,
    version: /mkv --version/,
    'member list': /mkv stores.*mkv prophet/,
    'endpoint health': /mkv status/,
    'snapshot save file': /mkv backup create/,
    'KEYS *': /mkv scan/,
    'INCR a': /mkv increment/,
    'EXPIRE a 10': /mkv touch/,
    'SET a b': /\(Use mkv set\)/,
    'cluster-info': /mkv status/,
    'drain node3': /mkv stores drain/,
  });
});

test('a misspelled command gets the similar one', async () => {
  await assertHints({ stauts: /Did you mean status\?/, keyspaces: /Did you mean keyspace\?/ });
});

test('an unknown subcommand gets the list of subcommands', async () => {
  await assertHints({
    'keyspace get shop': /unknown command 'get'\n\(Use mkv keyspace with one of: create, show, /,
    'user create alice': /unknown command 'create'\n\(Use mkv user alone, or with one of: list, /,
    'stores list': /\(Use mkv stores alone, or with one of: drain, cancel-drain\)/,
    'local --nodes 1 down': /unknown command 'down'\n.*stop, start/,
  });
  assert.match((await mkv('user list a b')).notes, /too many arguments for 'list'/);
});

test('an option of those tools gets its counterpart', async () => {
  await assertHints({
    '-v': /mkv --version/,
    'get a -w json': /--output/,
    'get a --write-out=json': /--output/,
    '--cacert ca.crt status': /--tls-dir/,
    'status --user root:secret': /--token-file/,
    'get a --endpoints=b': /Did you mean --endpoint\?/,
  });
});

test('a token in place of a command is not repeated', async () => {
  const { notes } = await mkv(`token mkv_${'0'.repeat(64)}`);
  assert.match(notes, /unknown command '\[token\]'/);
});

test('the hints name only commands and options that exist', async () => {
  for (const hint of Object.values(COMMAND_HINTS)) {
    for (const [, command = '', rest = ''] of hint.matchAll(/mkv((?: [a-z][a-z-]*)*)([^,.]*)/g)) {
      const { out } = await mkv(`${command} --help`.trim());
      assert.ok(out.startsWith(`Usage: mkv${command} `), hint);
      for (const [option] of rest.matchAll(/--[a-z-]+/g)) assert.ok(out.includes(option), hint);
    }
  }
});
