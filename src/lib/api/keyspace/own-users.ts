// Explains etcd's error for a caller who is none of a keyspace's own users.

export function lacksEtcdUser(errorText: string): boolean {
  return errorText.endsWith('user name is empty');
}

export function explainOwnUsers(name: string): string {
  const remedy = `use etcdctl as \`mkv keyspace show ${name}\` prints it, or \`mkv keyspace set ${name} --etcd-auth off\``;
  return `Keyspace ${name} requires one of its etcd users: ${remedy}`;
}
