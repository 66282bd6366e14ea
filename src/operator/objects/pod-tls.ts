// Adds TLS to a finished pod template, so that the user's template cannot remove it by accident.
//
// The options are flags and not part of the ConfigMap. An image that lacks them then fails to start
// instead of serving unprotected, and a container that restarts in an old pod keeps its mode.

import type { JsonObject } from '../../lib/kernel/json-reader.ts';
import type { MatrixKVCluster } from '../cluster/custom-resource.ts';
import { CLIENT_PORT, LABELS } from '../cluster/names.ts';
import { list, part } from '../cluster/spec-fields.ts';
import { audienceOf, secretName, TLS_KEYS, trustName } from '../cluster/tls-names.ts';
import type { TlsMode } from '../cluster/tls-spec.ts';
import { CONTAINER, nodeOfTemplate, overlay } from './pod-template.ts';

export interface PodTls {
  readonly mode: TlsMode;
  /** The issuer of service account tokens, if it is known. */
  readonly accountIssuer: string | undefined;
}

type Input = PodTls & { readonly cluster: MatrixKVCluster };

const VOLUME = 'matrixkv-tls';
const DIRECTORY = '/etc/matrixkv/tls';
const PROBES = ['startupProbe', 'livenessProbe', 'readinessProbe'] as const;

export function withTls(template: JsonObject, input: Input): JsonObject {
  const { cluster, mode } = input;
  if (mode === 'Off') return template;
  const node = nodeOfTemplate(template) ?? {};
  const probes = PROBES.filter((name) => isNodeProbe(part(node, name)));
  const container = {
    name: CONTAINER,
    args: [...list(node, 'args'), ...flagsOf(input)],
    // For `kubectl exec POD -- mkv`, which then presents the node's certificate.
    env: [
      { name: 'MKV_TLS_DIR', value: DIRECTORY },
      { name: 'MKV_ENDPOINT', value: `https://127.0.0.1:${CLIENT_PORT}` },
    ],
    // No subPath, because the kubelet never updates such a mount.
    volumeMounts: [{ name: VOLUME, mountPath: DIRECTORY, readOnly: true }],
    ...Object.fromEntries(probes.map((name) => [name, { httpGet: { scheme: 'HTTPS' } }])),
  };
  return overlay(template, {
    metadata: { labels: { [LABELS.tls]: mode }, annotations: { 'prometheus.io/scheme': 'https' } },
    spec: { containers: [container], volumes: [volume(cluster)] },
  });
}

function flagsOf({ cluster, mode, accountIssuer }: Input): readonly string[] {
  const tls = [`--tls=${mode.toLowerCase()}`, `--tls-dir=${DIRECTORY}`];
  if (mode !== 'Require') return tls;
  if (accountIssuer === undefined) return [...tls, '--auth'];
  return [
    ...tls,
    '--auth',
    `--service-account-keys=${DIRECTORY}/${TLS_KEYS.accountKeys}`,
    `--service-account-issuer=${accountIssuer}`,
    `--service-account-audience=${audienceOf(cluster)}`,
  ];
}

/** The user's template may have replaced a probe with a command, or pointed it at a sidecar. */
function isNodeProbe(probe: JsonObject): boolean {
  const { port } = part(probe, 'httpGet');
  return port === 'http' || port === CLIENT_PORT;
}

function volume(cluster: MatrixKVCluster): JsonObject {
  const items = (...keys: string[]): JsonObject[] => keys.map((key) => ({ key, path: key }));
  const { cert, key, ca, accountKeys } = TLS_KEYS;
  const sources = [
    { secret: { name: secretName(cluster, 'node'), items: items(cert, key) } },
    { configMap: { name: trustName(cluster), items: items(ca, accountKeys) } },
  ];
  return { name: VOLUME, projected: { sources } };
}
