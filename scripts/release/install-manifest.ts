// Renders the chart with its default values as one file for `kubectl apply`.

import { run } from '../build-image-base.ts';

const RELEASE = 'matrixkv-operator';
const NAMESPACE = 'matrixkv-system';

const HEADER = `# The MatrixKV operator and its CRDs: kubectl apply -f install.yaml
# Do not pass this file to kubectl delete, because deleting the CRDs deletes all clusters.
# docs/operate/kubernetes.md shows how to uninstall the operator.
apiVersion: v1
kind: Namespace
metadata:
  name: ${NAMESPACE}
`;
const HELM_LINES =
  /^ *(?:# Source: .*|helm\.sh\/chart: .*|app\.kubernetes\.io\/managed-by: Helm)\n/gm;
/** The policy that protects the CRD tells the user how to lift the protection. */
const UNPROTECT = {
  helm: `helm uninstall ${RELEASE} -n ${NAMESPACE}`,
  kubectl: `kubectl delete validatingadmissionpolicybinding -l app.kubernetes.io/instance=${RELEASE}`,
};

export function renderInstallManifest(paths: Readonly<Record<'helm' | 'chart', string>>): string {
  const template = ['template', RELEASE, paths.chart, '--namespace', NAMESPACE, '--no-hooks'];
  const objects = run(paths.helm, [...template, '--kube-version=1.30.0'], { directory: '.' });
  return HEADER + objects.replace(HELM_LINES, '').replace(UNPROTECT.helm, UNPROTECT.kubectl);
}
