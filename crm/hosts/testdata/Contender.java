import java.time.Instant;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;

/**
 * Contender SERVERS NAME takes turns at a mutex, and stays inside while its cache has NAME in /victim. On a node it
 * also runs for an office. It prints what happens, with the time.
 */
public class Contender {
    static volatile String victim = "";

    static void say(String what) {
        System.out.println(Instant.now() + " " + what);
    }

    public static void main(String[] args) throws Exception {
        CuratorFramework zk = CuratorFrameworkFactory.newClient(args[0], 30000, 15000, new RetryForever(200));
        zk.getConnectionStateListenable().addListener((client, state) -> say("connection " + state));
        zk.start();

        CuratorCache cache = CuratorCache.build(zk, "/victim");
        cache.listenable().addListener((type, before, now) -> {
            victim = new String(now.getData());
            say("cache " + victim);
        });
        cache.start();

        if (args[0].startsWith("127.")) {
            LeaderLatch latch = new LeaderLatch(zk, "/office", args[1]);
            latch.addListener(new LeaderLatchListener() {
                public void isLeader() { say("office in"); }
                public void notLeader() { say("office out"); }
            });
            latch.start();
        }

        InterProcessMutex mutex = new InterProcessMutex(zk, "/mutex");
        while (true) {
            mutex.acquire();
            say("mutex in");
            Thread.sleep(100);
            if (victim.equals(args[1])) {
                say("stays");
                Thread.sleep(Long.MAX_VALUE);
            }
            say("mutex out");
            mutex.release();
        }
    }
}
