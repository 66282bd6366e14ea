// The lines of `mkv status` about TLS and authentication, from `GET /v1/auth/status`.

import type { AuthStatus, NodeAuthStatus as Node } from '../../lib/api/admin/auth.ts';

export interface SecurityStatus {
  /** The setting of all nodes that responded, or `mixed`. */
  readonly tls: string;
  readonly authentication: string;
  /** Present if nodes without `--auth` reject all clients. */
  readonly protected?: true;
  /** Warnings do not make the cluster unhealthy. */
  readonly warnings: readonly string[];
  /** Each starts with the names of the nodes that report it. */
  readonly tlsWarnings: readonly string[];
}

const NAMES_MAX = 4;

export function summarizeSecurity(status: AuthStatus): SecurityStatus {
  const { nodes, unreachable, revision: latest = 0 } = status;
  const tls = groupNames(nodes, (node) => node.tlsMode);
  const auth = groupNames(nodes, (node) => (node.authEnabled ? 'on' : 'off'));
  const outdated = namesOf(nodes.filter((one) => one.authEnabled && (one.revision ?? 0) < latest));
  const warnings: string[] = [];
  if (tls.size > 1) warnings.push(`--tls differs: ${describeGroups(tls)}`);
  if (auth.size > 1) {
    const open = listNames(auth.get('off') ?? []);
    const effect = status.protected
      ? 'No client is served by'
      : 'Anyone can read and write all keys through';
    warnings.push(
      `--auth differs: ${describeGroups(auth)}. ${effect} ${open}: start every node with --tls require and --auth`,
    );
  }
  if (outdated.length > 0) {
    warnings.push(`the latest change of users or roles has not reached ${listNames(outdated)}`);
  }
  // Without authentication, an unreachable node is no security issue, and is reported elsewhere.
  if (unreachable.length > 0 && auth.has('on')) {
    warnings.push(`the settings of ${listNames(unreachable)} are unknown`);
  }
  const tlsWarnings = describeTlsWarnings(nodes);
  return {
    tls: commonValue(tls),
    authentication: commonValue(auth),
    ...(status.protected && { protected: true }),
    warnings,
    tlsWarnings,
  };
}

/** Nodes that share a certificate report the same text, which is shown once. */
function describeTlsWarnings(nodes: readonly Node[]): readonly string[] {
  const warning = nodes.filter(({ tlsWarning }) => tlsWarning !== undefined);
  const groups = groupNames(warning, (node) => node.tlsWarning ?? '');
  return [...groups].map(([text, names]) => `${listNames(names)}: ${text}`);
}

type Groups = ReadonlyMap<string, readonly string[]>;

function groupNames(nodes: readonly Node[], read: (node: Node) => string): Groups {
  return new Map(Array.from(Map.groupBy(nodes, read), ([value, some]) => [value, namesOf(some)]));
}

function commonValue(groups: Groups): string {
  return groups.size > 1 ? 'mixed' : ([...groups.keys()][0] ?? 'unknown');
}

function describeGroups(groups: Groups): string {
  return [...groups].map(([value, names]) => `${value} (${listNames(names)})`).join(', ');
}

function namesOf(nodes: readonly Node[]): readonly string[] {
  return nodes.map((node) => node.name);
}

function listNames(names: readonly string[]): string {
  const more = names.length - NAMES_MAX;
  return `${names.slice(0, NAMES_MAX).join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}
