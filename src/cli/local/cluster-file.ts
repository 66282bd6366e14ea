// DIR/cluster.json describes the nodes of a local cluster. The file is replaced atomically, so a
// crash leaves either the old or the new version. Its settings persist across starts, and options
// can change only some of them.

import { createHash } from 'node:crypto';
import { readFile, rename, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { must } from '../../lib/kernel/assert.ts';
import { messageOf, systemCodeOf } from '../../lib/kernel/error-text.ts';
import { textOf } from '../../lib/kernel/file-text.ts';
import {
  booleanIn,
  type JsonObject,
  numberIn,
  objectsIn,
  parseObject,
  stringIn,
} from '../../lib/kernel/json-reader.ts';
import { CliError, usageError } from '../exit-codes.ts';

const FORMAT = 1;
const PEER_PORT_OFFSET = 1_000;
const PORT_MAX = 65_535;
export const PROPHET_NODES_MAX = 3;
export const NODES_MAX = 32;

export interface LocalNode {
  readonly name: string;
  readonly httpPort: number;
  readonly peerPort: number;
  readonly isProphet: boolean;
  /** The node has the role prophet, but is no founder: `mkv prophet add` makes it a member. */
  readonly isJoining?: boolean;
}

export interface LocalCluster {
  readonly clusterId: string;
  readonly shardCapacityBytes: number;
  /** node0, node1, ... in this order. */
  readonly nodes: readonly LocalNode[];
  /** The founders, which edited roles are compared with; undefined in files of older releases. */
  readonly prophetMembers?: readonly string[] | undefined;
  /** All nodes get `--join`, which a change of Prophet's members requires. */
  readonly isJoining?: boolean;
  /** All nodes require TLS. */
  readonly isTls?: boolean;
  /** All nodes authenticate their clients. Implies `isTls`. */
  readonly isAuth?: boolean;
}

/** The requested settings. An undefined setting keeps its stored value or gets the default. */
export interface ClusterRequest {
  readonly nodes?: number | undefined;
  readonly port?: number | undefined;
  readonly shardCapacityBytes?: number | undefined;
  readonly isTls?: boolean | undefined;
  readonly isAuth?: boolean | undefined;
}

export const CLUSTER_DEFAULTS = { nodes: 4, port: 8080, shardCapacityBytes: 64 * 2 ** 20 } as const;

/** Returns a new cluster, or the existing one with the requested changes. */
export function planCluster(
  request: ClusterRequest,
  existing: LocalCluster | undefined,
): LocalCluster {
  const known = existing?.nodes ?? [];
  const count = request.nodes ?? (known.length || CLUSTER_DEFAULTS.nodes);
  if (count < known.length) {
    throw usageError(
      `This cluster has ${known.length} nodes and --nodes ${count} would drop some of its data: ` +
        'omit --nodes, choose another --dir, or start over with --reset',
    );
  }
  const port = request.port ?? known[0]?.httpPort ?? CLUSTER_DEFAULTS.port;
  if (port + PEER_PORT_OFFSET + count > 65_536) {
    throw usageError(
      `--port ${port} is too high: each node also uses a peer port that is ${PEER_PORT_OFFSET} higher`,
    );
  }
  // Only the nodes of a new cluster found Prophet. Nodes added later only hold data.
  const prophetCount = Math.min(PROPHET_NODES_MAX, known.length === 0 ? count : known.length);
  const nodes = Array.from({ length: count }, (_, index) => ({
    name: `node${index}`,
    httpPort: port + index,
    peerPort: port + PEER_PORT_OFFSET + index,
    isProphet: known[index]?.isProphet ?? index < prophetCount,
    ...(known[index]?.isJoining === true && { isJoining: true }),
  }));
  return {
    clusterId: existing?.clusterId ?? newClusterId(),
    shardCapacityBytes:
      request.shardCapacityBytes ??
      existing?.shardCapacityBytes ??
      CLUSTER_DEFAULTS.shardCapacityBytes,
    nodes,
    prophetMembers: existing === undefined ? founderNamesOf(nodes) : existing.prophetMembers,
    ...(existing?.isJoining === true && { isJoining: true }),
    ...planSecurity(request, existing),
  };
}

function planSecurity(
  request: ClusterRequest,
  existing: LocalCluster | undefined,
): Pick<LocalCluster, 'isTls' | 'isAuth'> {
  if ((request.isAuth ?? existing?.isAuth) !== true) {
    return (request.isTls ?? existing?.isTls) === true ? { isTls: true } : {};
  }
  if (request.isTls !== false) return { isTls: true, isAuth: true };
  throw usageError('Authentication requires TLS: omit --no-tls, or use it with --no-auth');
}

/** The nodes that `--initial-prophet` lists. */
export function isFounder({ isProphet, isJoining }: LocalNode): boolean {
  return isProphet && isJoining !== true;
}

export function founderNamesOf(nodes: readonly LocalNode[]): readonly string[] {
  return nodes.filter(isFounder).map(({ name }) => name);
}

/** Returns a new cluster that keeps only the options of the former one. */
export function replaceCluster(
  request: ClusterRequest,
  former: LocalCluster | undefined,
): LocalCluster {
  const kept = {
    nodes: request.nodes ?? former?.nodes.length,
    port: request.port ?? former?.nodes[0]?.httpPort,
    shardCapacityBytes: request.shardCapacityBytes ?? former?.shardCapacityBytes,
    ...planSecurity(request, former),
  };
  return planCluster(kept, undefined);
}

/** The id is unique but not secret. It keeps the nodes of different clusters apart. */
function newClusterId(): string {
  const moment = `${hostname()} ${process.pid} ${Date.now()} ${process.hrtime.bigint()}`;
  return `local-${createHash('sha256').update(moment).digest('hex').slice(0, 12)}`;
}

/** Whether `mkv local` generated this id. A recovery appends a suffix to it. */
export function isLocalClusterId(clusterId: string): boolean {
  return /^local-[0-9a-f]{12}(?:-|$)/.test(clusterId);
}

export function clusterFileOf(directory: string): string {
  return join(directory, 'cluster.json');
}

/** Returns undefined if the file does not exist. Throws a CliError if it is invalid. */
export function readCluster(directory: string): Promise<LocalCluster | undefined> {
  return readClusterFile(directory, decodeCluster);
}

/** Describes the edits that have no effect and that the next start overwrites, one per line. */
export async function findIgnoredEdits(
  directory: string,
  { port }: ClusterRequest,
): Promise<readonly string[]> {
  return (await readClusterFile(directory, (json) => ignoredEditsIn(json, port))) ?? [];
}

async function readClusterFile<Content>(
  directory: string,
  decode: (json: JsonObject) => Content,
): Promise<Content | undefined> {
  const path = clusterFileOf(directory);
  let bytes: Uint8Array;
  try {
    bytes = await readFile(path);
  } catch (error) {
    if (systemCodeOf(error) === 'ENOENT') return undefined;
    throw new CliError('failed', `Cannot read ${path}: ${messageOf(error)}`);
  }
  try {
    return decode(parseObject(textOf(bytes)));
  } catch (error) {
    throw new CliError(
      'failed',
      `${path} is not a valid cluster file (${messageOf(error)}): correct it, or choose another --dir`,
    );
  }
}

function decodeCluster(json: JsonObject): LocalCluster {
  const format = numberIn(json, 'format');
  if (format !== FORMAT)
    throw new Error(`its format is ${format}, but this release supports ${FORMAT}`);
  const nodes = objectsIn(json, 'nodes').map((node, index) => {
    const name = stringIn(node, 'name');
    // Names become paths, so only the generated names are accepted.
    if (name !== `node${index}`) throw new Error(`node ${index} is named ${name}`);
    return {
      name,
      httpPort: portIn(node, 'httpPort'),
      peerPort: numberIn(node, 'peerPort'),
      isProphet: rolesIn(node).includes('prophet'),
      ...joinIn(node),
    };
  });
  if (nodes.length === 0 || nodes.length > NODES_MAX) throw new Error(`${nodes.length} nodes`);
  if (!nodes.some(({ isProphet }) => isProphet)) throw new Error('no node has the role prophet');
  if (!nodes.some(isFounder)) throw new Error('every node with the role prophet has "join"');
  return {
    clusterId: stringIn(json, 'clusterId'),
    shardCapacityBytes: numberIn(json, 'shardCapacityBytes'),
    nodes,
    prophetMembers: prophetMembersIn(json),
    ...joinIn(json),
    ...(json['tls'] !== undefined && booleanIn(json, 'tls') && { isTls: true }),
    ...(json['auth'] !== undefined && booleanIn(json, 'auth') && { isTls: true, isAuth: true }),
  };
}

function joinIn(json: JsonObject): { readonly isJoining?: boolean } {
  return json['join'] !== undefined && booleanIn(json, 'join') ? { isJoining: true } : {};
}

function prophetMembersIn(json: JsonObject): readonly string[] | undefined {
  const names: unknown = json['prophetMembers'];
  if (names === undefined) return undefined;
  if (Array.isArray(names) && names.every((name) => typeof name === 'string')) return names;
  throw new Error('"prophetMembers" is not a list of node names');
}

function portIn(node: JsonObject, name: string): number {
  const port = numberIn(node, name);
  if (port >= 1 && port <= PORT_MAX) return port;
  throw new Error(`"${name}" of ${node['name']} is ${port}, not a port from 1 to ${PORT_MAX}`);
}

/** Users edit the roles during a recovery, so any case and any separator is accepted. */
function rolesIn(node: JsonObject): readonly string[] {
  const text = stringIn(node, 'roles');
  const roles = text.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];
  if (roles.length > 0 && roles.every((role) => role === 'prophet' || role === 'data'))
    return roles;
  throw new Error(`"roles" of ${node['name']} is "${text}", not "prophet,data" or "data"`);
}

/** Compares the file with the one that a start would write. `port` overrides all its ports. */
function ignoredEditsIn(json: JsonObject, port: number | undefined): readonly string[] {
  const next = encodeCluster(planCluster({ port }, decodeCluster(json)));
  const unknownIn = (read: JsonObject, known: object, owner = ''): string[] =>
    Object.keys(read)
      .filter((name) => !Object.hasOwn(known, name))
      .map((name) => `"${name}"${owner} is ignored, because it is not a known field`);
  const edits = objectsIn(json, 'nodes').flatMap((node, index) => {
    const planned = must(next.nodes[index], 'A plan keeps every node');
    const owner = ` of ${planned.name}`;
    const lines = (['httpPort', 'peerPort'] as const)
      .filter((name) => port === undefined && node[name] !== planned[name])
      .map((name) => `"${name}"${owner} is ignored, because all ports follow "httpPort" of node0`);
    if (!rolesIn(node).includes('data')) {
      lines.push(`"roles"${owner} becomes "prophet,data", because every local node holds data`);
    }
    return [...lines, ...unknownIn(node, planned, owner)];
  });
  return [...unknownIn(json, next), ...edits];
}

export async function writeCluster(directory: string, cluster: LocalCluster): Promise<void> {
  const text = JSON.stringify(encodeCluster(cluster), undefined, 2);
  await writeAtomically(clusterFileOf(directory), `${text}\n`);
}

function encodeCluster(cluster: LocalCluster) {
  return {
    format: FORMAT,
    clusterId: cluster.clusterId,
    shardCapacityBytes: cluster.shardCapacityBytes,
    prophetMembers: cluster.prophetMembers,
    join: cluster.isJoining,
    tls: cluster.isTls,
    auth: cluster.isAuth,
    nodes: cluster.nodes.map(({ name, httpPort, peerPort, isProphet, isJoining }) => ({
      name,
      httpPort,
      peerPort,
      roles: rolesOf({ isProphet }),
      join: isJoining,
    })),
  };
}

export function rolesOf(node: Pick<LocalNode, 'isProphet'>): string {
  return node.isProphet ? 'prophet,data' : 'data';
}

/** Replaces a file atomically: readers see either the old or the new content. */
export async function writeAtomically(path: string, text: string): Promise<void> {
  const temporary = `${path}.new`;
  await writeFile(temporary, text, { flush: true });
  await rename(temporary, path);
}
