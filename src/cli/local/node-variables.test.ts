import assert from 'node:assert/strict';
import { test } from 'node:test';
import { environmentName } from '../../lib/kernel/cluster/option-variables.ts';
import { OPTIONS } from '../../node/config/config-options.ts';
import { nodeFlags } from './node-process.ts';
import { nodeEnvironment, variableWarnings } from './node-variables.ts';

test('the variable of each option either takes effect or causes a warning', () => {
  const node = { name: 'node0', httpPort: 2, peerPort: 1, isProphet: true };
  const switches = { isTls: true, isAuth: true, isJoining: true };
  const cluster = { clusterId: 'local-1', shardCapacityBytes: 1024, nodes: [node], ...switches };
  const etcdPort = { node: node.name };
  const flags = nodeFlags({ cluster, node, directory: 'cluster', etcdPort, program: '' });
  for (const option of Object.keys(OPTIONS)) {
    const name = environmentName(option);
    const isPassed = nodeEnvironment({ [name]: 'mine' })[name] === 'mine';
    assert.equal(variableWarnings({ [name]: 'mine' }).length, isPassed ? 0 : 1, name);
    assert.ok(!(isPassed && flags.includes(`--${option}`)), `A flag overrides ${name}`);
  }
});

test('a misspelled variable causes a warning, and an empty one counts as unset', () => {
  const environment = {
    PATH: '/bin',
    MATRIXKV_VALUE_MAX: '1',
    MATRIXKV_BALLAST: '',
    MATRIXKV_NAME: '',
  };
  assert.deepEqual(nodeEnvironment(environment), { ...nodeEnvironment({}), PATH: '/bin' });
  assert.deepEqual(variableWarnings(environment), [
    'Warning: ignoring MATRIXKV_VALUE_MAX: `mkv server --help` lists no such option',
  ]);
});
