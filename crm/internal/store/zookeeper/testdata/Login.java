import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.*;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.data.*;

// Logs in to each given server with each client section of jaas.conf, and prints the outcome.
public class Login {
    public static void main(String[] servers) throws Exception {
        for (String server : servers) {
            for (String section : Arrays.asList("Ann", "Bob", "Wrong", "Unknown")) {
                var config = new ZKClientConfig();
                config.setProperty(ZKClientConfig.LOGIN_CONTEXT_NAME_KEY, section);
                var outcome = new CompletableFuture<KeeperState>();
                Watcher watcher = event -> {
                    if (event.getState() != KeeperState.SyncConnected) outcome.complete(event.getState());
                };
                try (var zk = new ZooKeeper(server, 40000, watcher, config)) {
                    System.out.println(section + " " + (outcome.get() == KeeperState.SaslAuthenticated ? useACLs(zk) : outcome.get()));
                }
            }
        }
    }

    static String useACLs(ZooKeeper zk) throws InterruptedException {
        String result = "";
        try {
            if (!zk.getChildren("/", false).contains("private")) {
                zk.create("/private", null, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.PERSISTENT);
            }
            var acl = zk.getACL("/private", null);
            zk.setACL("/private", acl, -1);
            result = acl.get(0).getId().getScheme() + ":" + acl.get(0).getId().getId() + " ";
            zk.setACL("/private", Arrays.asList(new ACL(ZooDefs.Perms.ALL, new Id("sasl", "a@b@c"))), -1);
            return result;
        } catch (KeeperException e) {
            return result + e.code();
        }
    }
}
