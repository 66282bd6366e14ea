// Names the elements of a .proto file in the generated code, and tracks each file's imports.

import { dirname, relative } from 'node:path/posix';
import type { DescEnum, DescFile, DescMessage } from '@bufbuild/protobuf';

type Kind = 'type' | 'value';

/** `matrixkv/v1/kv.proto` becomes `matrixkv/v1/kv_pb.ts`. */
export function generatedPath(file: DescFile): string {
  return `${file.name}_pb.ts`;
}

/** A nested element is named `Outer_Inner`. */
export function nameOf({ typeName, file }: DescMessage | DescEnum): string {
  return typeName.slice(file.proto.package.length + 1).replaceAll('.', '_');
}

/** The name of the constant that holds the file's descriptor, such as `KV_PROTO`. */
export function nameOfFile({ name }: DescFile): string {
  return `${name.slice(name.lastIndexOf('/') + 1).toUpperCase()}_PROTO`;
}

/** Collects the imports of one generated file. */
export class Imports {
  readonly #file: DescFile;
  /** For each path, the imported names and whether each is type-only. */
  readonly #names = new Map<string, Map<string, Kind>>();

  constructor(file: DescFile) {
    this.#file = file;
  }

  /** Returns the name, and imports it if it comes from another file. */
  use(from: DescFile, name: string, kind: Kind): string {
    if (from !== this.#file) this.add(generatedPath(from), name, kind);
    return name;
  }

  /** The path is relative to the root folder of the generated files. */
  add(path: string, name: string, kind: Kind): void {
    const names = this.#names.get(path) ?? new Map<string, Kind>();
    if (names.get(name) !== 'value') names.set(name, kind);
    this.#names.set(path, names);
  }

  toString(): string {
    const folder = dirname(generatedPath(this.#file));
    return [...this.#names]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([path, names]) => {
        const seen = relative(folder, path);
        return importOf(seen.startsWith('.') ? seen : `./${seen}`, names);
      })
      .join('');
  }
}

function importOf(path: string, names: ReadonlyMap<string, Kind>): string {
  const sorted = [...names].sort(([a], [b]) => (a < b ? -1 : 1));
  const isOfTypes = sorted.every(([, kind]) => kind === 'type');
  const parts = sorted.map(([name, kind]) =>
    kind === 'type' && !isOfTypes ? `type ${name}` : name,
  );
  return `${isOfTypes ? 'import type' : 'import'} { ${parts.join(', ')} } from '${path}';\n`;
}
