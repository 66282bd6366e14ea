// Finds the API server's address and credentials, in a kubeconfig file or in the pod's service
// account. This is the only file that imports the Kubernetes client library. The operator does not
// send requests through that library, because it opens a TLS connection per request and drops
// unknown fields.

import type { RequestOptions } from 'node:https';
import { KubeConfig } from '@kubernetes/client-node';
import { trustOptions } from '../../lib/tls/trust-anchors.ts';

export interface Credentials {
  /** For example `https://10.96.0.1:443`, without a trailing slash. */
  readonly server: string;
  /** Returns certificates and headers. Call it before each request, because tokens rotate. */
  forRequest(): Promise<RequestOptions>;
}

/** The library's fallback when it finds neither a kubeconfig nor a service account. */
const NOTHING_FOUND = 'http://localhost:8080';

/** Tries KUBECONFIG, `~/.kube/config` and the service account, in this order. */
export function findCredentials(): Credentials {
  const config = new KubeConfig();
  config.loadFromDefault();
  const cluster = config.getCurrentCluster();
  if (cluster === null || cluster.server === NOTHING_FOUND) {
    throw new Error('Cannot find the API server: no kubeconfig or service account was found');
  }
  return {
    server: cluster.server.replace(/\/+$/, ''),
    forRequest: async () => {
      const options: RequestOptions = {};
      await config.applyToHTTPSOptions(options);
      // The library's agent does not reuse connections, so it is kept only for a proxy.
      if (cluster.proxyUrl === undefined) delete options.agent;
      // As in client-go, the cluster's authority may be an intermediate.
      return options.ca ? { ...options, ...trustOptions(String(options.ca)) } : options;
    },
  };
}
