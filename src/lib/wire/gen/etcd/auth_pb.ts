// Generated from proto/etcd/auth.proto by `npm run gen`: do not edit.

import { EMPTY } from '../../../kernel/bytes.ts';
import { type MessageCodec, type UnknownEnum, messageCodec } from '../../protobuf/message-codec.ts';
import type { MessageReader } from '../../protobuf/message-reader.ts';
import type { MessageWriter } from '../../protobuf/message-writer.ts';
import type { ProtoFile } from '../../protobuf/service.ts';

export const Permission_Type = { READ: 0, WRITE: 1, READWRITE: 2 } as const;
export type Permission_Type = (typeof Permission_Type)[keyof typeof Permission_Type] | UnknownEnum;

export interface User {
  name: string;
  /** A bcrypt hash. */
  password: Uint8Array;
  /** Sorted. */
  roles: string[];
  options: UserAddOptions | undefined;
}

export interface UserInit {
  readonly name?: string | undefined;
  readonly password?: Uint8Array | undefined;
  readonly roles?: readonly string[] | undefined;
  readonly options?: UserAddOptionsInit | undefined;
}

export const User: MessageCodec<UserInit, User> = messageCodec('authpb.User', {
  write: writeUser,
  read: readUser,
});

export function writeUser(writer: MessageWriter, message: UserInit): void {
  writer.message(4, message.options, writeUserAddOptions);
  writer.stringList(3, message.roles);
  writer.bytes(2, message.password);
  writer.string(1, message.name);
}

export function readUser(
  reader: MessageReader,
  end: number,
  message: User = { name: '', password: EMPTY, roles: [], options: undefined },
): User {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.password = reader.bytes();
        break;
      case 3:
        reader.stringList(message.roles);
        break;
      case 4:
        message.options = readUserAddOptions(reader, reader.end(), message.options);
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface UserAddOptions {
  noPassword: boolean;
}

export interface UserAddOptionsInit {
  readonly noPassword?: boolean | undefined;
}

export const UserAddOptions: MessageCodec<UserAddOptionsInit, UserAddOptions> = messageCodec(
  'authpb.UserAddOptions',
  { write: writeUserAddOptions, read: readUserAddOptions },
);

export function writeUserAddOptions(writer: MessageWriter, message: UserAddOptionsInit): void {
  writer.bool(1, message.noPassword);
}

export function readUserAddOptions(
  reader: MessageReader,
  end: number,
  message: UserAddOptions = { noPassword: false },
): UserAddOptions {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.noPassword = reader.bool();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface Role {
  name: string;
  /** Sorted by key. */
  keyPermission: Permission[];
}

export interface RoleInit {
  readonly name?: string | undefined;
  readonly keyPermission?: readonly PermissionInit[] | undefined;
}

export const Role: MessageCodec<RoleInit, Role> = messageCodec('authpb.Role', {
  write: writeRole,
  read: readRole,
});

export function writeRole(writer: MessageWriter, message: RoleInit): void {
  writer.messages(2, message.keyPermission, writePermission);
  writer.string(1, message.name);
}

export function readRole(
  reader: MessageReader,
  end: number,
  message: Role = { name: '', keyPermission: [] },
): Role {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.name = reader.string();
        break;
      case 2:
        message.keyPermission.push(readPermission(reader, reader.end()));
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export interface Permission {
  permType: Permission_Type;
  key: Uint8Array;
  rangeEnd: Uint8Array;
}

export interface PermissionInit {
  readonly permType?: Permission_Type | undefined;
  readonly key?: Uint8Array | undefined;
  readonly rangeEnd?: Uint8Array | undefined;
}

export const Permission: MessageCodec<PermissionInit, Permission> = messageCodec(
  'authpb.Permission',
  { write: writePermission, read: readPermission },
);

export function writePermission(writer: MessageWriter, message: PermissionInit): void {
  writer.bytes(3, message.rangeEnd);
  writer.bytes(2, message.key);
  writer.uint32(1, message.permType);
}

export function readPermission(
  reader: MessageReader,
  end: number,
  message: Permission = { permType: 0, key: EMPTY, rangeEnd: EMPTY },
): Permission {
  while (reader.isBefore(end)) {
    switch (reader.field()) {
      case 1:
        message.permType = reader.uint32() as Permission_Type;
        break;
      case 2:
        message.key = reader.bytes();
        break;
      case 3:
        message.rangeEnd = reader.bytes();
        break;
      default:
        reader.skip();
    }
  }
  return message;
}

export const AUTH_PROTO: ProtoFile = {
  descriptor:
    'Cg9ldGNkL2F1dGgucHJvdG8SBmF1dGhwYiJ+CgRVc2VyEhIKBG5hbWUYASABKAlSBG5hbWUSGgoIcGFzc3dvcmQYAiABKAxSCHBhc3N3b3JkEhQKBXJvbGVzGAMgAygJUgVyb2xlcxIwCgdvcHRpb25zGAQgASgLMhYuYXV0aHBiLlVzZXJBZGRPcHRpb25zUgdvcHRpb25zIjEKDlVzZXJBZGRPcHRpb25zEh8KC25vX3Bhc3N3b3JkGAEgASgIUgpub1Bhc3N3b3JkIlQKBFJvbGUSEgoEbmFtZRgBIAEoCVIEbmFtZRI4Cg1rZXlQZXJtaXNzaW9uGAIgAygLMhIuYXV0aHBiLlBlcm1pc3Npb25SDWtleVBlcm1pc3Npb24inAEKClBlcm1pc3Npb24SMwoIcGVybVR5cGUYASABKA4yFy5hdXRocGIuUGVybWlzc2lvbi5UeXBlUghwZXJtVHlwZRIQCgNrZXkYAiABKAxSA2tleRIbCglyYW5nZV9lbmQYAyABKAxSCHJhbmdlRW5kIioKBFR5cGUSCAoEUkVBRBAAEgkKBVdSSVRFEAESDQoJUkVBRFdSSVRFEAJCDVoLZXRjZC9hdXRocGJiBnByb3RvMw==',
  imports: [],
};
