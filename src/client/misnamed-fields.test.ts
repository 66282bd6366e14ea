import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rejectMisnamedBounds } from './misnamed-fields.ts';

test('a misspelled bound, or one under the name that another store uses, is rejected', () => {
  const meant = {
    prefix: ['Prefix', 'prefx', 'preffix', 'prefis', 'perfix', 'prefxi'],
    start: ['tart', 'star', 'starts', 'gte', 'start_key'],
    end: ['END', 'ned', 'edn', 'to', 'range-end'],
  };
  for (const [right, names] of Object.entries(meant)) {
    for (const name of names) {
      const text = `Field "${name}" is unknown: did you mean "${right}"?`;
      assert.throws(() => rejectMisnamedBounds({ [name]: 'a' }), { text });
      assert.throws(() => rejectMisnamedBounds({ [name]: Buffer.from('a') }), { text });
      assert.doesNotThrow(() => rejectMisnamedBounds({ [name]: 'a', [right]: 'a' }), name);
      assert.doesNotThrow(() => rejectMisnamedBounds({ [name]: 7 }), name);
    }
  }
});

test('fields that resemble no bound are ignored', () => {
  for (const name of ['', 'id', 'name', 'state', 'suffix', 'only', 'ended', 'version']) {
    assert.doesNotThrow(() => rejectMisnamedBounds({ [name]: 'a' }), name);
  }
});
