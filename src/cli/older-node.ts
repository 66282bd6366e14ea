// Polyfills for Node 20. The repository pins its Node version, but the published package runs on
// the user's Node, which may be older. In that case `mkv`, and every program that it starts, loads
// this file first.

Promise.withResolvers ??= <T>(): PromiseWithResolvers<T> => {
  const parts: Partial<PromiseWithResolvers<T>> = {};
  const promise = new Promise<T>((resolve, reject) => Object.assign(parts, { resolve, reject }));
  // The executor runs synchronously, so `resolve` and `reject` are already set.
  return Object.assign(parts, { promise }) as PromiseWithResolvers<T>;
};

Map.groupBy ??= <K, T>(items: Iterable<T>, keyOf: (item: T, index: number) => K): Map<K, T[]> => {
  const groups = new Map<K, T[]>();
  let index = 0;
  for (const item of items) {
    const key = keyOf(item, index);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
    index += 1;
  }
  return groups;
};

// This overestimates, so a node whose event loop waits for a core can count as saturated.
process.threadCpuUsage ??= process.cpuUsage;

// The AWS SDK warns about its own future releases, which users of `mkv` do not choose.
process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true';

// Node 22 warns that its SQLite module is experimental, which is irrelevant to users of `mkv`.
const listeners = process.listeners('warning');
process.removeAllListeners('warning');
process.on('warning', (warning) => {
  if (warning.name === 'ExperimentalWarning') return;
  for (const listener of listeners) listener(warning);
});
