// Adds hints to usage errors, because Commander suggests by spelling alone: `help` for `del`.

import type { Command } from 'commander';

const NATIVE = "Without --keyspace NAME it uses the native keys, which etcd's clients do not see";

/** Keyed by commands of etcdctl, redis-cli and kubectl. Aliases would hide that the keys differ. */
export const COMMAND_HINTS: Readonly<Record<string, string>> = {
  put: `Use mkv set KEY VALUE. ${NATIVE}`,
  'del rm remove unlink': `Use mkv delete KEY. ${NATIVE}`,
  'keys ls list range': `Use mkv scan PREFIX. ${NATIVE}`,
  'mget exists': 'Use mkv get KEY',
  setnx: 'Use mkv set KEY VALUE --if-absent',
  setex: 'Use mkv set KEY VALUE --ttl TIME',
  'incr incrby decr decrby': 'Use mkv increment KEY --by AMOUNT',
  'expire persist': 'Use mkv touch KEY --ttl TIME, or mkv touch KEY --permanent',
  ttl: 'Use mkv get KEY --output json',
  'flushall flushdb': 'Use mkv delete --all',
  'subscribe psubscribe monitor': 'Use mkv watch',
  'txn multi mset': 'Use mkv batch FILE. For a transaction in a keyspace, use etcdctl',
  'compaction defrag alarm': 'Use etcdctl, which works on a keyspace',
  elect: 'Use mkv lock',
  'snapshot save bgsave': 'Use mkv backup create, or mkv restore',
  'make-mirror': 'Use mkv keyspace copy',
  'member members node nodes':
    "For data nodes use mkv stores, and for Prophet's members mkv prophet",
  'endpoint health ping info cluster cluster-info describe top': 'Use mkv status',
  'drain cordon': 'Use mkv stores drain STORE',
  uncordon: 'Use mkv stores cancel-drain STORE',
  logs: 'Use mkv events',
  'auth acl': 'Use mkv user, mkv role, mkv token, or mkv whoami',
  'create namespace': 'Use mkv keyspace create NAME, or mkv set KEY VALUE',
  version: 'Use mkv --version',
};

const OPTION_HINTS: Readonly<Record<string, string>> = {
  '--key': 'The key is a positional argument: mkv get greeting, mkv set greeting hello',
  '--value': 'The value is a positional argument: mkv set greeting hello',
  '--prefix': 'The prefix is a positional argument: mkv scan user:',
  '--store': 'The store is a positional argument: mkv stores drain node3',
  '--token --user --password': 'Pass a token with --token-file or MKV_TOKEN',
  '--cacert --cert': 'Pass the directory of the certificates with --tls-dir',
  '-w --write-out --json': 'Use --output json',
  '-v': 'Use mkv --version',
};

/** Adds a hint, if one applies, to Commander's error for `command` or one of its subcommands. */
export function withHint(error: string, command: Command): string {
  const [word = ''] = command.args;
  const named = command.commands.find((other) => other.name() === word);
  if (named !== undefined) return withHint(error, named);
  const [line, option] = /^error: unknown option '([\w-]+).*/.exec(error) ?? [];
  const optionHint = option && find(OPTION_HINTS, option);
  if (optionHint) return `${line}\n(${optionHint})\n`;
  // A command that also runs without a subcommand takes an unknown one for an excess argument.
  const runsAlone = error.startsWith('error: too many arguments') && command.commands.length > 0;
  if (!runsAlone && !error.startsWith('error: unknown command')) return error;
  const names = command.commands.map((other) => other.name());
  const lower = word.toLowerCase();
  const hint = command.parent
    ? `Use mkv ${command.name()} ${runsAlone ? 'alone, or ' : ''}with one of: ${names.join(', ')}`
    : (find(COMMAND_HINTS, lower) ?? (names.includes(lower) && `Use mkv ${lower}`));
  return hint ? `error: unknown command '${word}'\n(${hint})\n` : error;
}

function find(hints: Readonly<Record<string, string>>, word: string): string | undefined {
  return Object.entries(hints).find(([words]) => words.split(' ').includes(word))?.[1];
}
