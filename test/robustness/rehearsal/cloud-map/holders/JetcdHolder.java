import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.support.Observers;

/** Keeps a lease alive and keeps writing a key with it: {@code JetcdHolder URL KEY}. */
public class JetcdHolder {
  public static void main(String[] args) throws Exception {
    var client = Client.builder().endpoints(args[0]).build();
    var key = ByteSequence.from(args[1], UTF_8);
    long lease = client.getLeaseClient().grant(Long.parseLong(System.getenv("LOCK_SECONDS"))).get().getID();
    client.getLeaseClient().keepAlive(lease, Observers.observer(response -> {}));
    for (; ; Thread.sleep(500)) {
      try {
        client.getKVClient().put(key, key, PutOption.builder().withLeaseId(lease).build()).get(3, SECONDS);
        System.out.println("ok");
      } catch (Exception error) {
        System.out.println(error);
        if (error.toString().contains("lease not found")) System.exit(1);
      }
    }
  }
}
