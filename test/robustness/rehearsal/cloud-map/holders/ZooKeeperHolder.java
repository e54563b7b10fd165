import java.util.concurrent.Callable;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;

/** Holds an ephemeral node and keeps writing to it: {@code ZooKeeperHolder plain|curator HOSTS KEY}. */
public class ZooKeeperHolder {
  static final int SESSION_MS = 1_000 * Integer.parseInt(System.getenv("LOCK_SECONDS"));
  static final byte[] DATA = {1};

  public static void main(String[] args) throws Exception {
    String path = "/" + args[2];
    Callable<?> write = args[0].equals("curator") ? curator(args[1], path) : plain(args[1], path);
    for (; ; Thread.sleep(500)) {
      try {
        write.call();
        System.out.println("ok");
      } catch (Exception error) {
        System.out.println(error);
      }
    }
  }

  static Callable<?> plain(String hosts, String path) throws Exception {
    var client = new ZooKeeper(hosts, SESSION_MS, event -> {
      if (event.getState() == KeeperState.Expired) System.exit(1);
    });
    client.create(path, DATA, Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
    return () -> client.setData(path, DATA, -1);
  }

  static Callable<?> curator(String hosts, String path) throws Exception {
    var client = CuratorFrameworkFactory.newClient(hosts, SESSION_MS, SESSION_MS, new ExponentialBackoffRetry(100, 3));
    client.getConnectionStateListenable().addListener((source, state) -> {
      if (state == ConnectionState.LOST) System.exit(1);
    });
    client.start();
    client.create().withMode(CreateMode.EPHEMERAL).forPath(path, DATA);
    return () -> client.setData().forPath(path, DATA);
  }
}
