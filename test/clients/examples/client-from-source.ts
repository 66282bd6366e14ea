// Preloaded into an example, so that `matrixkv/client` is the source, because `dist` may be stale.

import { registerHooks } from 'node:module';

const CLIENT = new URL('../../../src/client/connect.ts', import.meta.url).href;

registerHooks({
  resolve: (specifier, context, next) =>
    next(specifier === 'matrixkv/client' ? CLIENT : specifier, context),
});
