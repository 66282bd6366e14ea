// Evaluates the label selector forms that the operator uses: `a=b,c!=d,e,!f`.

import type { KubeObject } from '../../../src/operator/kube/objects.ts';

export function selects(selector: string, { metadata }: KubeObject): boolean {
  const terms = selector.split(',').filter((term) => term !== '');
  return terms.every((term) => {
    const match = /^(!?)([\w./-]+)(?:(!?)==?([\w.-]*))?$/.exec(term);
    if (match === null) throw new Error(`Unknown form of a label selector: ${term}`);
    const [, not, name = '', unequal, value] = match;
    const label = metadata.labels?.[name];
    if (value === undefined) return (label !== undefined) === (not === '');
    return (label === value) === (unequal === '');
  });
}
