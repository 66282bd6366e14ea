import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readsOfPage, type ScannedPage } from './scanned-keys.ts';

const KEYS = ['a', 'b', 'c', 'd'];

/**
 * Each key that the page speaks of: `+` found, `-` absent, `?` absent here or on the page before.
 */
function told(items: string, page: Partial<ScannedPage> & { readonly next?: string }): string {
  const { isReverse = false, behind, next } = page;
  const found = [...items].map((key) => ({ key, value: `of ${key}`, version: 1 }));
  const reads = readsOfPage({ keys: KEYS, isReverse, behind, page: { items: found, next } });
  return reads
    .map(({ key, result, isBetweenPages }) => {
      if (result.type === 'found') return `${key}+`;
      return `${key}${isBetweenPages ? '?' : '-'}`;
    })
    .sort()
    .join(' ');
}

test('a single page covers every key', () => {
  assert.equal(told('bd', {}), 'a? b+ c- d+');
  assert.equal(told('db', { isReverse: true }), 'a- b+ c- d+');
  assert.equal(told('', {}), 'a? b? c? d?');
});

test('a page with a continuation covers no key after its last one', () => {
  assert.equal(told('b', { next: 'more' }), 'a? b+');
  assert.equal(told('c', { next: 'more', isReverse: true }), 'c+ d?');
  assert.equal(told('', { next: 'more' }), '');
});

test('a later page covers no key up to the last key of the earlier pages', () => {
  assert.equal(told('d', { behind: 'a' }), 'b? c? d+');
  assert.equal(told('a', { behind: 'c', isReverse: true }), 'a+ b?');
  assert.equal(told('', { behind: 'b', next: 'more' }), '');
  assert.equal(told('', { behind: 'b' }), 'c? d?');
});

test('a returned key is covered even if it was not requested', () => {
  assert.equal(told('ax', { next: 'more' }), 'a+ b- c- d- x+');
});
