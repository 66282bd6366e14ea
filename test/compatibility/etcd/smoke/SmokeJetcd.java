// The smoke test of jetcd.

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import io.etcd.jetcd.watch.WatchEvent;

final long WAIT_SECONDS = 60;
Client client;
KV kv;

void main(String[] args) throws Exception {
  try (Client opened = Client.builder().endpoints(args[0]).namespace(bytes("jetcd/")).build()) {
    client = opened;
    kv = client.getKVClient();
    keys();
    largeValues();
    transactions();
    watches();
    leases();
    locks();
    errors();
  }
}

void keys() throws Exception {
  put("kv/a", "1");
  put("kv/b", "2");
  put("kv0", "outside");
  expect(bytes("1"), await(kv.get(bytes("kv/a"))).getKvs().getFirst().getValue());
  expect(0L, await(kv.get(bytes("missing"))).getCount());
  expect(List.of("1", "2"), valuesUnder("kv/"));
}

void largeValues() throws Exception {
  String value = "0123456789".repeat(130_000);
  put("large", value);
  expect(true, valuesUnder("large").equals(List.of(value)));
}

void transactions() throws Exception {
  expect(true, create(bytes("txn")).isSucceeded());
  TxnResponse second = create(bytes("txn"));
  expect(false, second.isSucceeded());
  expect(bytes("first"), second.getGetResponses().getFirst().getKvs().getFirst().getValue());
}

void watches() throws Exception {
  var events = new LinkedBlockingQueue<WatchEvent>();
  var from = WatchOption.builder().withRevision(put("watched", "1")).build();
  var watches = client.getWatchClient();
  try (var _ = watches.watch(bytes("watched"), from, one -> events.addAll(one.getEvents()))) {
    expect(bytes("1"), events.poll(WAIT_SECONDS, SECONDS).getKeyValue().getValue());
    await(kv.delete(bytes("watched")));
    expect(WatchEvent.EventType.DELETE, events.poll(WAIT_SECONDS, SECONDS).getEventType());
  }
}

void leases() throws Exception {
  long lease = grant();
  await(kv.put(bytes("leased"), bytes("1"), PutOption.builder().withLeaseId(lease).build()));
  var leases = client.getLeaseClient();
  var renewal = new CompletableFuture<LeaseKeepAliveResponse>();
  try (var _ = leases.keepAlive(lease, Observers.observer(renewal::complete))) {
    expect(600L, await(renewal).getTTL());
  }
  expect(List.of("1"), valuesUnder("leased"));
  await(leases.revoke(lease));
  expect(List.of(), valuesUnder("leased"));
}

void locks() throws Exception {
  var locks = client.getLockClient();
  var first = await(locks.lock(bytes("lock"), grant()));
  var second = locks.lock(bytes("lock"), grant());
  while (valuesUnder("lock/").size() < 2 && !second.isDone()) Thread.sleep(50);
  expect(false, second.isDone());
  await(locks.unlock(first.getKey()));
  expect(1L, await(kv.get(await(second).getKey())).getCount());
}

void errors() throws Exception {
  var from = WatchOption.builder().withRevision(put("old", "1")).build();
  long compacted = put("old", "2");
  await(kv.compact(compacted));
  var error = new CompletableFuture<Throwable>();
  try (var _ = client.getWatchClient().watch(bytes("old"), from, _ -> {}, error::complete)) {
    expect(compacted, ((CompactedException) await(error)).getCompactedRevision());
  }
}

TxnResponse create(ByteSequence key) throws Exception {
  return await(
      kv.txn()
          .If(new Cmp(key, Cmp.Op.EQUAL, CmpTarget.createRevision(0)))
          .Then(Op.put(key, bytes("first"), PutOption.DEFAULT))
          .Else(Op.get(key, GetOption.DEFAULT))
          .commit());
}

/** Returns the revision. */
long put(String key, String value) throws Exception {
  return await(kv.put(bytes(key), bytes(value))).getHeader().getRevision();
}

List<String> valuesUnder(String prefix) throws Exception {
  var found = await(kv.get(bytes(prefix), GetOption.builder().isPrefix(true).build()));
  return found.getKvs().stream().map(one -> one.getValue().toString(UTF_8)).toList();
}

long grant() throws Exception {
  return await(client.getLeaseClient().grant(600)).getID();
}

<T> T await(Future<T> future) throws Exception {
  return future.get(WAIT_SECONDS, SECONDS);
}

ByteSequence bytes(String text) {
  return ByteSequence.from(text, UTF_8);
}

void expect(Object expected, Object actual) {
  if (!expected.equals(actual)) throw new AssertionError("Got " + actual + ", expected " + expected);
}
