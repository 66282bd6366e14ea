import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refuseMisnamedBounds, refuseMisnamedCondition } from './misnamed-fields.ts';

test('a bound with a typo, or under the name that another store gives it, is refused', () => {
  const meant = {
    prefix: ['Prefix', 'prefx', 'preffix', 'prefis', 'perfix', 'prefxi'],
    start: ['tart', 'star', 'starts', 'gte', 'start_key'],
    end: ['END', 'ned', 'edn', 'to', 'range-end'],
  };
  for (const [right, names] of Object.entries(meant)) {
    for (const name of names) {
      const text = `Field "${name}" is unknown: did you mean "${right}"?`;
      assert.throws(() => refuseMisnamedBounds({ [name]: 'a' }), { text });
      assert.throws(() => refuseMisnamedBounds({ [name]: Buffer.from('a') }), { text });
      assert.doesNotThrow(() => refuseMisnamedBounds({ [name]: 'a', [right]: 'a' }), name);
      assert.doesNotThrow(() => refuseMisnamedBounds({ [name]: 7 }), name);
    }
  }
});

test('a condition with a typo, or under the name that HTTP gives it, is refused', () => {
  for (const name of ['if', 'If-Match', 'ifVersion', 'only_if', 'onlyif', 'onylIf']) {
    assert.throws(() => refuseMisnamedCondition({ [name]: 7 }), /did you mean "onlyIf"/, name);
    assert.doesNotThrow(() => refuseMisnamedCondition({ [name]: 7, onlyIf: undefined }), name);
  }
});

test('fields that are like none of these are left alone', () => {
  for (const name of ['', 'id', 'name', 'state', 'suffix', 'only', 'ended', 'version']) {
    assert.doesNotThrow(() => refuseMisnamedBounds({ [name]: 'a' }), name);
    assert.doesNotThrow(() => refuseMisnamedCondition({ [name]: 'a' }), name);
  }
});
