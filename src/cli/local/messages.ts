// The messages of `mkv local`: the banner for a ready cluster, and one line for each node that
// exits.

import { join } from 'node:path';
import { must } from '../../lib/kernel/assert.ts';
import { counted, formatDuration, formatSize } from '../../lib/kernel/quantity.ts';
import { shellWord } from '../output/shell-word.ts';
import { formatTable } from '../output/table.ts';
import type { Terminal } from '../output/terminal.ts';
import { type LocalCluster, type LocalNode, rolesOf } from './cluster-file.ts';
import {
  authorityDirectoryOf,
  clientDirectoryOf,
  DEFAULT_DIRECTORY,
  dataDirectoryOf,
} from './directory.ts';
import {
  describeExit,
  hasUnusableDisk,
  isDrained,
  isLeftBehind,
  type NodeExit,
  needsReplacement,
} from './node-process.ts';
import { ETCD_PORT, type EtcdPort } from './ports.ts';
import { httpAddressOf } from './readiness.ts';

export interface LocalRun {
  readonly cluster: LocalCluster;
  /** The path as the user typed it. */
  readonly directory: string;
  readonly isNew: boolean;
}

export function startingLine({ cluster, directory, isNew }: LocalRun): string {
  const count = counted(cluster.nodes.length, 'node');
  const what = isNew ? 'a new local cluster' : 'the local cluster';
  return `Starting ${what} of ${count} in ${directory} ...`;
}

export interface ReadyDetails {
  readonly tookMs: number;
  readonly supervisor: { pidOf(name: string): number | undefined; stateOf(name: string): string };
  readonly etcdPort: EtcdPort;
  readonly terminal: Pick<Terminal, 'strong'>;
}

export function readyText(run: LocalRun, details: ReadyDetails): string {
  const { tookMs, supervisor, terminal } = details;
  const { cluster, directory } = run;
  const running = cluster.nodes.filter(({ name }) => supervisor.pidOf(name) !== undefined);
  const first = must(running[0] ?? cluster.nodes[0], 'A cluster has a node');
  const address = httpAddressOf(first, cluster.isTls);
  const rows = cluster.nodes.map((node) => [
    node.name,
    httpAddressOf(node, cluster.isTls),
    rolesOf(node),
    supervisor.pidOf(node.name) ?? supervisor.stateOf(node.name),
  ]);
  const capacity = formatSize(cluster.shardCapacityBytes);
  return [
    '',
    terminal.strong(`MatrixKV is ready after ${formatDuration(tookMs)}`),
    '',
    formatTable(['NODE', 'HTTP', 'ROLES', 'PID'], rows).trimEnd(),
    '',
    `Web console: ${terminal.strong(`${address}/console/`)}`,
    ...(cluster.isTls === true ? browserAdvice(directory) : []),
    ...(cluster.isAuth === true ? signInAdvice(run) : []),
    '',
    etcdLine(cluster, { first, etcdPort: details.etcdPort }),
    `Shards split above ${capacity}. Data and logs: ${directory}/node*`,
    '',
    'Try in another terminal:',
    formatTable(
      [],
      commandsToTry(run, { address, last: running.at(-1)?.name ?? 'node0' }),
    ).trimEnd(),
    ...(cluster.isAuth === true ? [curlWithCertificate(run, address)] : []),
    '',
    'Ctrl-C stops the cluster; its data stays.',
    '',
  ].join('\n');
}

/** `first` is the first node that runs. */
function etcdLine(
  { isTls }: LocalCluster,
  { first, etcdPort }: { readonly first: LocalNode; readonly etcdPort: EtcdPort },
): string {
  if (typeof etcdPort === 'object' && etcdPort.node === first.name) {
    const address = httpAddressOf({ ...first, httpPort: ETCD_PORT }, isTls);
    return `etcd API: ${address}, the default port of etcd's clients`;
  }
  const reason = etcdPort === 'taken' ? `, because port ${ETCD_PORT} is in use` : '';
  return `etcd API: pass --endpoints ${httpAddressOf(first, isTls)} to etcdctl${reason}`;
}

function browserAdvice(directory: string): readonly string[] {
  return [
    "The browser does not know this cluster's authority. Accept its warning once, or import",
    `${authorityFileOf(directory)} into a browser profile that you use only for testing.`,
  ];
}

function signInAdvice({ cluster, directory }: LocalRun): readonly string[] {
  const mkv = `  npx mkv${endpointFlag(cluster, directory)}`;
  return [
    '',
    `Authentication is on. mkv uses the admin certificate in ${clientDirectoryOf(directory, cluster)}.`,
    'The console needs a token:',
    `${mkv} user add me --admin --read '' --write ''`,
    `${mkv} token create me`,
  ];
}

/** With a certificate, the command is too long for the table of commands to try. */
function curlWithCertificate({ cluster, directory }: LocalRun, address: string): string {
  const admin = clientDirectoryOf(directory, cluster);
  const file = (name: string): string => shellWord(join(admin, name));
  const files = `--cacert ${file('ca.crt')} --cert ${file('tls.crt')} --key ${file('tls.key')}`;
  return `  curl ${files} ${address}/v1/kv/greeting`;
}

function authorityFileOf(directory: string): string {
  return shellWord(join(authorityDirectoryOf(directory), 'ca.crt'));
}

function commandsToTry(
  { cluster, directory }: LocalRun,
  { address, last }: { readonly address: string; readonly last: string },
): [string, string][] {
  const mkv = `  npx mkv${endpointFlag(cluster, directory)}`;
  const stop = `  npx mkv local stop ${last}${directoryFlag(directory)}`;
  const curl = cluster.isTls === true ? `curl --cacert ${authorityFileOf(directory)}` : 'curl';
  const overHttp: [string, string] = [`  ${curl} ${address}/v1/kv/greeting`, 'read it over HTTP'];
  return [
    [`${mkv} set greeting hello`, 'write a key'],
    [`${mkv} get greeting`, 'read it, from any node'],
    ...(cluster.isAuth === true ? [] : [overHttp]),
    [`${mkv} status`, 'show cluster health; see also stores, shards, scan'],
    [stop, 'stop a node; start restarts it'],
  ];
}

/** Describes a node that exited while the others keep running. */
export function exitLine(run: LocalRun, node: LocalNode, exit: NodeExit): string {
  const final = finalText(run.directory, { node, exit });
  if (final !== undefined) return final;
  if (needsReplacement(exit)) {
    const replace = `npx mkv${endpointFlag(run.cluster, run.directory)} prophet replace ${node.name}`;
    return (
      `${node.name} is a Prophet member and has lost its data directory. Restore the directory, or run ` +
      `\`${replace}\`. Then: ${startCommand(run.directory, node.name)}`
    );
  }
  if (hasUnusableDisk(exit)) return `${node.name} ${describeExit(exit)}`;
  const how = exit.isWanted ? 'is stopped' : describeExit(exit);
  return `${node.name} ${how}. Start it again: ${startCommand(run.directory, node.name)}`;
}

/** Describes a node that cannot start with its current data directory; otherwise undefined. */
export function finalText(
  directory: string,
  { node, exit }: { readonly node: LocalNode; readonly exit: NodeExit },
): string | undefined {
  const { name } = node;
  if (isLeftBehind(exit)) return leftBehindText(directory, name);
  if (!isDrained(node, exit)) return undefined;
  const fresh = startCommand(directory, name, '--fresh');
  return `${name} was drained and permanently removed. Add it again as a new, empty store with \`${fresh}\``;
}

export function leftBehindText(directory: string, name: string): string {
  const data = dataDirectoryOf(directory, name);
  return (
    `${name} was left behind: the cluster, or its store, has continued without this data directory, for example after a recovery or because the directory is a copy. ` +
    `${data} is kept because it may hold the last copy of some data: see docs/operate/recovery.md, or move it away`
  );
}

/** Without a node name, the command starts all stopped nodes. */
export function startCommand(directory: string, ...words: readonly string[]): string {
  return `npx mkv local ${['start', ...words].join(' ')}${directoryFlag(directory)}`;
}

/** The suffix that makes a command find this cluster; empty for the default directory. */
export function directoryFlag(directory: string): string {
  if (directory === DEFAULT_DIRECTORY) return '';
  return ` --dir ${shellWord(directory)}`;
}

/** Empty for the cluster that commands find by default. */
function endpointFlag(cluster: LocalCluster, directory: string): string {
  const { nodes, isTls } = cluster;
  if (directory === DEFAULT_DIRECTORY) return '';
  const endpoints = nodes.slice(0, 2).map((node) => httpAddressOf(node, isTls));
  const trust =
    isTls === true ? ` --tls-dir ${shellWord(clientDirectoryOf(directory, cluster))}` : '';
  return ` -e ${endpoints.join(',')}${trust}`;
}
