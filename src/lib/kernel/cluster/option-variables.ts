// The environment variables of a node's options, which the operator and `mkv local` also set.

export function environmentName(option: string): string {
  return `MATRIXKV_${option.toUpperCase().replaceAll('-', '_')}`;
}
