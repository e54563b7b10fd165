import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.common.base.Throwables;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.election.LeaderKey;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * Uses jetcd while its servers are killed.
 *
 * <pre>
 * Jetcd check URLS              counts, watches and leads until a line of input comes, then checks the results
 * Jetcd contend URLS LOCK FILE  takes the lock again and again, and records each turn in the file
 * </pre>
 */
public class Jetcd {
  static final long TTL_SECONDS = 10;
  static final long LIMIT_SECONDS = 120;
  static final ByteSequence COUNTER = bytes("jetcd/counter");
  static final ByteSequence ELECTION = bytes("jetcd/election");

  static Client client;

  public static void main(String[] args) {
    try {
      String[] urls = args[1].split(",");
      client = Client.builder().endpoints(urls).build();
      if (args[0].equals("contend")) contend(bytes(args[2]), Path.of(args[3]));
      else check(urls[0]);
      System.exit(0);
    } catch (Throwable error) {
      error.printStackTrace();
      System.exit(1);
    }
  }

  static void check(String url) throws Exception {
    var kv = client.getKVClient();
    var elections = client.getElectionClient();
    long first = retried(() -> kv.put(COUNTER, bytes("0"))).getHeader().getRevision() + 1;
    var seen = new ConcurrentLinkedQueue<Integer>();
    watch(first, seen);
    long adasLease = keptLease();
    long bensLease = keptLease();
    LeaderKey ada = retried(() -> elections.campaign(ELECTION, adasLease, bytes("ada"))).getLeader();
    var ben = CompletableFuture.supplyAsync(() -> {
      try {
        return untilDone(() -> elections.campaign(ELECTION, bensLease, bytes("ben")).get());
      } catch (Exception error) {
        throw new IllegalStateException(error);
      }
    }, task -> new Thread(task).start());
    System.out.println("ready");

    while (System.in.available() == 0) {
      KeyValue before = retried(() -> kv.get(COUNTER)).getKvs().get(0);
      // The comparison makes it safe to repeat a transaction whose outcome is unknown.
      retried(() -> kv.txn()
          .If(new Cmp(COUNTER, Cmp.Op.EQUAL, CmpTarget.modRevision(before.getModRevision())))
          .Then(Op.put(COUNTER, bytes("" + (number(before) + 1)), PutOption.DEFAULT))
          .commit());
      Thread.sleep(20);
    }

    int count = number(retried(() -> kv.get(COUNTER)).getKvs().get(0));
    for (int i = 0; i < LIMIT_SECONDS * 10 && !seen.contains(count); i++) Thread.sleep(100);
    expect("the watch", IntStream.rangeClosed(1, count).boxed().toList(), List.copyOf(seen));
    var past = GetOption.builder().withRevision(first - 1).build();
    expect("the counter's first value", 0, number(retried(() -> kv.get(COUNTER, past)).getKvs().get(0)));

    expect("whether ben leads", false, ben.getNow(null) != null);
    retried(() -> elections.proclaim(ada, bytes("still ada")));
    expect("the leader", bytes("still ada"), retried(() -> elections.leader(ELECTION)).getKv().getValue());
    retried(() -> elections.resign(ada));
    ben.get(LIMIT_SECONDS, SECONDS);
    expect("the next leader", bytes("ben"), retried(() -> elections.leader(ELECTION)).getKv().getValue());
    retried(() -> client.getLeaseClient().revoke(bensLease));
    var candidates = GetOption.builder().isPrefix(true).build();
    expect("the candidates left", 0L, retried(() -> kv.get(ELECTION, candidates)).getCount());

    expect("whether there are members", false, retried(() -> client.getClusterClient().listMember()).getMembers().isEmpty());
    expect("whether there is a leader", true, retried(() -> client.getMaintenanceClient().statusMember(url)).getLeader() != 0);
    System.out.println(count + " transactions, each seen once by the watch; both leases and the leader were kept");
  }

  /** jetcd resumes a watch by itself, except after the status UNKNOWN of a socket that has closed. */
  static void watch(long revision, Queue<Integer> seen) {
    var next = new AtomicLong(revision);
    client.getWatchClient().watch(COUNTER, WatchOption.builder().withRevision(revision).build(), Watch.listener(
        response -> response.getEvents().forEach(event -> {
          seen.add(number(event.getKeyValue()));
          next.set(event.getKeyValue().getModRevision() + 1);
        }),
        error -> {
          boolean isUnknown = ((EtcdException) error).getErrorCode() == ErrorCode.UNKNOWN;
          if (isUnknown && isClosedSocket(error)) watch(next.get(), seen);
          else if (!isLostConnection(error)) error.printStackTrace();
        }));
  }

  static void contend(ByteSequence name, Path file) throws Exception {
    long lease = keptLease();
    for (;;) {
      ByteSequence key = untilDone(() -> client.getLockClient().lock(name, lease).get()).getKey();
      Files.writeString(file, "enter jetcd\n", StandardOpenOption.APPEND);
      Thread.sleep(10);
      Files.writeString(file, "leave jetcd\n", StandardOpenOption.APPEND);
      retried(() -> client.getLockClient().unlock(key));
    }
  }

  static long keptLease() throws Exception {
    long id = retried(() -> client.getLeaseClient().grant(TTL_SECONDS)).getID();
    client.getLeaseClient().keepAlive(id, Observers.observer(response -> {}));
    return id;
  }

  static <T> T retried(Callable<Future<T>> request) throws Exception {
    return untilDone(() -> request.call().get(LIMIT_SECONDS, SECONDS));
  }

  /** Repeats a call whose server became unavailable. Any other error ends the program. */
  static <T> T untilDone(Callable<T> call) throws Exception {
    for (int attempt = 0; attempt < 100; attempt++) {
      try {
        return call.call();
      } catch (ExecutionException error) {
        if (!isLostConnection(error)) throw error;
        Thread.sleep(100);
      }
    }
    throw new TimeoutException("no server answered in 100 attempts");
  }

  /** grpc-java reports UNKNOWN, not UNAVAILABLE, if the socket closes just as a call is written to it. */
  static boolean isClosedSocket(Throwable error) {
    return Throwables.getCausalChain(error).stream().anyMatch(ClosedChannelException.class::isInstance);
  }

  static boolean isLostConnection(Throwable error) {
    if (isClosedSocket(error)) return true;
    for (Throwable cause = error; cause != null; cause = cause.getCause()) {
      if (cause instanceof EtcdException failure) return failure.getErrorCode() == ErrorCode.UNAVAILABLE;
    }
    return io.grpc.Status.fromThrowable(error).getCode() == io.grpc.Status.Code.UNAVAILABLE;
  }

  static void expect(String what, Object wanted, Object got) {
    if (!wanted.equals(got)) throw new AssertionError(what + ": expected " + wanted + ", got " + got);
  }

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  static int number(KeyValue kv) {
    return Integer.parseInt(kv.getValue().toString(UTF_8));
  }
}
