// Rejects a user's pod template that takes away something that the node needs.

import { isObject, type JsonObject } from '../../lib/kernel/json-reader.ts';
import type { ClusterSpec, Component } from '../cluster/custom-resource.ts';
import {
  CLAIM_TEMPLATE,
  CLIENT_PORT,
  COMPONENTS,
  PEER_PORT,
  selectorOf,
} from '../cluster/names.ts';
import { part } from '../cluster/spec-fields.ts';
import type { Container, PodTemplate } from '../kube/objects.ts';
import { setOf, type World } from '../model/world.ts';
import { dataDirectoryOf, nodeIn, optionOf, pathOnClaim } from '../objects/data-location.ts';
import { CONTAINER, nodeOfTemplate } from '../objects/pod-template.ts';
import { desiredOf } from './object-changes.ts';

/** With other values for these options, a node would miss its cluster or start a second one. */
const IDENTITY_OPTIONS = ['cluster-id', 'roles', 'initial-prophet'];
const PORTS = { http: CLIENT_PORT, peer: PEER_PORT };

/** Checks the field types, as the CRD has no PodSpec schema. Returns an error message, or ''. */
export function checkTemplateTypes(spec: ClusterSpec): string {
  return firstProblem((component) => describeMalformed(spec[component].template));
}

/** Checks the templates that the operator would apply. Returns an error message, or ''. */
export function checkTemplates(world: World): string {
  const desired = desiredOf(world);
  return firstProblem((component) => {
    const set = setOf({ ...world, owned: desired[component] }, component);
    return describePod(set?.spec?.template ?? {}, world, component);
  });
}

function firstProblem(describe: (component: Component) => string): string {
  for (const component of COMPONENTS) {
    const problem = describe(component);
    if (problem !== '') return `spec.${component}.template ${problem}`;
  }
  return '';
}

function describeMalformed(template: JsonObject): string {
  const isListOf = (value: unknown, isItem: (item: unknown) => boolean): boolean =>
    value === undefined || value === null || (Array.isArray(value) && value.every(isItem));
  const spec = part(template, 'spec');
  if (!isListOf(spec['containers'], isObject)) return 'needs a list of objects in spec.containers';
  const node = nodeOfTemplate(template) ?? {};
  const field = ['env', 'envFrom', 'ports', 'volumeMounts'].find(
    (name) => !isListOf(node[name], isObject),
  );
  if (field !== undefined) return `needs a list of objects in ${field}`;
  const isText = (item: unknown): boolean => typeof item === 'string';
  const words = ['command', 'args'].find((name) => !isListOf(node[name], isText));
  return words === undefined ? '' : `needs a list of strings in ${words}`;
}

function describePod({ metadata, spec }: PodTemplate, world: World, of: Component): string {
  for (const [name, value] of Object.entries(selectorOf(world.cluster, of))) {
    if (metadata?.labels?.[name] !== value) return `changes the label ${name}, which selects pods`;
  }
  const node = nodeIn(spec);
  if (node === undefined) return `removes the container ${CONTAINER}`;
  const imageless = spec?.containers?.find(({ image }) => !image);
  if (imageless !== undefined) {
    return `has no image for the container ${imageless.name}: the name of MatrixKV's container is ${CONTAINER}`;
  }
  const running = nodeIn(setOf(world, of)?.spec?.template?.spec);
  return describeStorage(node, pathOnClaim(running)) || describeIdentity(node);
}

function describeStorage(node: Container, pathInUse: string | undefined): string {
  const path = pathOnClaim(node);
  if (path === undefined) {
    return `leaves the data directory ${dataDirectoryOf(node)} without a writable mount of the volume ${CLAIM_TEMPLATE}`;
  }
  if (pathInUse === undefined || path === pathInUse) return '';
  return `moves the data directory from ${pathInUse} to ${path} within the volume, where the nodes would not find their data`;
}

function describeIdentity(node: Container): string {
  for (const [name, number] of Object.entries(PORTS)) {
    if (!node.ports?.some((port) => port.name === name)) {
      return `removes or renames the port ${name} (${number}), which the Services use`;
    }
  }
  const option = IDENTITY_OPTIONS.find((name) => optionOf(node, name) !== undefined);
  if (option !== undefined) return `overrides the option ${option}, which the operator sets`;
  const podName = node.env?.find(({ name }) => name === 'POD_NAME')?.valueFrom?.fieldRef?.fieldPath;
  if (podName !== 'metadata.name' || optionOf(node, 'name') !== '$(POD_NAME)') {
    return 'changes POD_NAME or MATRIXKV_NAME, but a node must have the name of its pod';
  }
  return optionOf(node, 'advertise') ? '' : 'removes MATRIXKV_ADVERTISE, the address of the node';
}
