// The generated description of a service: its methods, their messages, and the file descriptors for
// gRPC reflection.

import type { MessageCodec } from './message-codec.ts';

export interface Service {
  readonly typeName: string;
  readonly file: ProtoFile;
  /** Keyed by lowerCamelCase name. */
  readonly methods: Readonly<Record<string, Method>>;
}

export interface Method<Request = unknown, Response = unknown> {
  readonly name: string;
  readonly request: MessageCodec<Request, Request>;
  readonly response: MessageCodec<Response, Response>;
  readonly isRequestStream: boolean;
  readonly isResponseStream: boolean;
}

export interface ProtoFile {
  /** An encoded FileDescriptorProto, in base64. */
  readonly descriptor: string;
  readonly imports: readonly ProtoFile[];
}

/**
 * The encoded FileDescriptorProtos of these files and their transitive imports, without duplicates.
 * Each file follows the files that it imports.
 */
export function fileDescriptorsOf(...files: readonly ProtoFile[]): Buffer[] {
  const found = new Set<ProtoFile>();
  for (const file of files) collect(file, found);
  return [...found].map(({ descriptor }) => Buffer.from(descriptor, 'base64'));
}

function collect(file: ProtoFile, found: Set<ProtoFile>): void {
  for (const imported of file.imports) collect(imported, found);
  found.add(file);
}
