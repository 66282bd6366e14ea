// Renders the reference pages of the custom resources from their CRDs.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';

const ROOT = join(import.meta.dirname, '..');
const CRD_PATH = 'deploy/crds/matrixkvclusters.yaml';
export const CRD_REFERENCE_PATH = join(ROOT, 'docs/reference/crd.md');
export const BACKUP_REFERENCE_PATH = join(ROOT, 'docs/reference/crd-backup.md');
export const KEYSPACE_REFERENCE_PATH = join(ROOT, 'docs/reference/crd-keyspace.md');
export const BACKUP_KINDS = ['MatrixKVBackup', 'MatrixKVRestore'] as const;
const BOUND = /a (?:duration|size) (?:of at least|from)/;
const STANDARD_CONDITION_FIELD = /^status\.conditions\[\]\.(?!type$)/;

/** The parts of an OpenAPI schema that the page shows. */
export interface Schema {
  readonly type?: string;
  readonly format?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly enum?: readonly unknown[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly maxItems?: number;
  readonly maxProperties?: number;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema;
  readonly items?: Schema;
  readonly 'x-kubernetes-int-or-string'?: boolean;
  readonly 'x-kubernetes-validations'?: readonly Rule[];
}

interface Rule {
  readonly rule: string;
  readonly message: string;
  readonly fieldPath?: string;
}

export interface Field {
  readonly path: string;
  readonly schema: Schema;
  readonly isRequired: boolean;
}

export function readCrdSchema(kind = 'MatrixKVCluster'): Schema {
  const path = join(ROOT, `deploy/crds/${kind.toLowerCase()}s.yaml`);
  return parse(readFileSync(path, 'utf8')).spec.versions[0].schema.openAPIV3Schema;
}

/** All fields under `spec` and `status`, depth first. List items have `[]` in their path. */
export function fieldsOf(root: Schema): readonly Field[] {
  return descendantsOf(root, '').filter(({ path }) => /^(?:spec|status)\b/.test(path));
}

export function renderCrdReference(root: Schema): string {
  const fields = fieldsOf(root);
  const shown = withoutRepeats(fields, new Map());
  const below = (prefix: string): readonly Field[] =>
    shown.filter(({ path }) => path.startsWith(prefix));
  const [prophet, data] = [below('spec.prophet.'), below('spec.data.')];
  const general = below('spec.').filter((field) => ![...prophet, ...data].includes(field));
  const validated = [{ path: '', schema: root, isRequired: true }, ...fields];
  return `<!-- Generated from ${CRD_PATH} by \`npm run gen\`. Do not edit. -->

# MatrixKVCluster reference

\`MatrixKVCluster\` (\`matrixkv.io/v1alpha1\`, short name \`mkv\`) is the namespaced resource that describes a cluster.
\`kubectl explain mkv.spec\` shows the same descriptions. For tasks, see [Kubernetes operations](../operate/kubernetes.md);
for a complete example, see [production.yaml](../../deploy/examples/production.yaml).

## Spec

${specTable(general)}

### Prophet nodes

${specTable(prophet)}

### Data nodes

${specTable(data)}

## Status

The condition reasons are listed in [their own reference](operator.md#reasons-of-a-cluster).

${statusTable(below('status.'))}

## Validation rules

The API server enforces these rules, and the formats of values in [the CRD](../../${CRD_PATH}).
The Helm chart adds admission policies that reject malformed quantities in a \`template\`, unknown resource names, and requests above their limits.

${ruleTable(validated)}
`;
}

export function renderBackupReference(): string {
  const head = `# MatrixKVBackup and MatrixKVRestore reference

Both are namespaced resources of \`matrixkv.io/v1alpha1\`, with the short names \`mkvbackup\` and \`mkvrestore\`. For tasks and
condition reasons, see [Backup and restore on Kubernetes](../operate/kubernetes-backup.md).`;
  return renderKinds(head, BACKUP_KINDS);
}

export function renderKeyspaceReference(): string {
  const head = `# MatrixKVKeyspace reference

It is a namespaced resource of \`matrixkv.io/v1alpha1\`, with the short name \`mkvkeyspace\`. For tasks and condition reasons, see
[Keyspaces on Kubernetes](../operate/kubernetes-keyspaces.md).`;
  return renderKinds(head, ['MatrixKVKeyspace']);
}

function renderKinds(head: string, kinds: readonly string[]): string {
  const listed = new Map<string, string>();
  const sections = kinds.map((kind) => {
    const root = readCrdSchema(kind);
    const shown = withoutRepeats(fieldsOf(root), listed);
    const validated = [{ path: '', schema: root, isRequired: true }, ...shown];
    return `## ${kind}

${root.description}

${specTable(shown.filter(({ path }) => path.startsWith('spec.')))}

${statusTable(shown.filter(({ path }) => path.startsWith('status.')))}

${ruleTable(validated)}
`;
  });
  return `<!-- Generated from deploy/crds by \`npm run gen\`. Do not edit. -->

${head}
[The CRDs](../../deploy/crds) also check the formats of values.

${sections.join('\n')}`;
}

function descendantsOf(parent: Schema, prefix: string): readonly Field[] {
  return Object.entries(parent.properties ?? {}).flatMap(([name, schema]) => {
    const path = prefix + name;
    const children =
      schema.items === undefined
        ? descendantsOf(schema, `${path}.`)
        : descendantsOf(schema.items, `${path}[].`);
    return [{ path, schema, isRequired: parent.required?.includes(name) === true }, ...children];
  });
}

/**
 * Leaves out the fields of an object if the page has listed the same ones for another object.
 * `listed` maps those fields to the path of that object.
 */
function withoutRepeats(fields: readonly Field[], listed: Map<string, string>): readonly Field[] {
  const shown: Field[] = [];
  let repeated: string | undefined;
  for (const field of fields) {
    const { path, schema } = field;
    if (repeated !== undefined && path.startsWith(`${repeated}.`)) continue;
    const children = JSON.stringify([schema.properties, schema.required]);
    const first = listed.get(children);
    if (first === undefined) {
      if (schema.properties !== undefined) listed.set(children, path);
      shown.push(field);
    } else {
      const description = `${schema.description} It has the fields of ${code(first)} above.`;
      shown.push({ ...field, schema: { ...schema, description } });
      repeated = path;
    }
  }
  return shown;
}

function specTable(fields: readonly Field[]): string {
  const rows = fields.map((field) => {
    const { path, schema } = field;
    const type = [typeOf(schema), ...limitsOf(schema)].join(', ');
    return [code(path), type, defaultOf(field), descriptionOf(schema)];
  });
  return table(['Field', 'Type', 'Default', 'Description'], rows);
}

/** Only the operator writes the status, so its size limits do not concern the reader. */
function statusTable(fields: readonly Field[]): string {
  const rows = fields
    .filter(({ path }) => !STANDARD_CONDITION_FIELD.test(path))
    .map(({ path, schema }) => [code(path), typeOf(schema), descriptionOf(schema)]);
  return `${table(['Field', 'Type', 'Description'], rows)}

A condition also has Kubernetes' \`status\`, \`reason\`, \`message\`, \`lastTransitionTime\` and \`observedGeneration\`.`;
}

/**
 * Fields that share a rule, such as those of the two components, share a row. A rule that only
 * checks the format of one value is left out, because the description of its field gives that.
 */
function ruleTable(fields: readonly Field[]): string {
  const rules = fields.flatMap(({ path, schema }) =>
    (schema['x-kubernetes-validations'] ?? [])
      .filter(({ message }) => schema.type === 'object' || BOUND.test(message))
      .map((rule) => ({ path, ...rule })),
  );
  const groups = Map.groupBy(rules, ({ rule, message }) => `${rule}\n${message}`);
  const rows = [...groups.values()].flatMap((group) => {
    const paths = group.map(({ path }) => (path === '' ? 'the resource' : code(path))).join(', ');
    return group.slice(0, 1).map(({ message, fieldPath }) => {
      const subject = fieldPath === undefined ? '' : `${code(fieldPath.slice(1))} `;
      return [paths, subject + message];
    });
  });
  return table(['Applies to', 'Requirement'], rows);
}

function typeOf(schema: Schema): string {
  if (schema.enum !== undefined) return schema.enum.map(code).join(', ');
  if (schema.additionalProperties !== undefined) {
    return `map of ${typeOf(schema.additionalProperties)}`;
  }
  if (schema.items !== undefined) return `list of ${typeOf(schema.items)}`;
  if (schema['x-kubernetes-int-or-string'] === true) return 'integer or string';
  if (schema.format === 'date-time') return 'timestamp';
  // Only resource quantities have no type in the CRD.
  return schema.type ?? 'quantity';
}

/** The default of an object only repeats the defaults of its fields. */
function defaultOf({ schema, isRequired }: Field): string {
  if (isRequired) return 'required';
  return schema.default === undefined || schema.type === 'object' ? '' : code(schema.default);
}

function limitsOf(schema: Schema): readonly string[] {
  return [
    rangeOf(schema.minimum, schema.maximum),
    rangeOf(undefined, schema.maxItems, ' items'),
    rangeOf(undefined, schema.maxProperties, ' entries'),
  ].filter(Boolean);
}

function rangeOf(min: number | undefined, max: number | undefined, unit = ''): string {
  if (max === undefined) return min === undefined ? '' : `at least ${min}${unit}`;
  return min === undefined ? `at most ${max}${unit}` : `${min} to ${max}${unit}`;
}

function descriptionOf({ description = '' }: Schema): string {
  return description;
}

function code(value: unknown): string {
  return `\`${String(value)}\``;
}

function table(headings: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [line(headings), `|${'---|'.repeat(headings.length)}`, ...rows.map(line)].join('\n');
}
