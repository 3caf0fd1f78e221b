package dev.ensemble.examples;

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;

/// Takes part in an election until standard input ends. One participant at a time is the leader.
public final class LeaderElection {
    private LeaderElection() {}

    public static void main(String[] arguments) throws Exception {
        Examples.requireArguments(arguments, "HOSTS", "NAME");
        String name = arguments[1];
        try (CuratorFramework client = Examples.connect(arguments[0]);
                var latch = new LeaderLatch(client, "/examples/java/election", name)) {
            latch.addListener(
                    new LeaderLatchListener() {
                        @Override
                        public void isLeader() {
                            System.out.println(name + " is the leader");
                        }

                        // Also called when the connection is lost. Stop the leader's work here.
                        @Override
                        public void notLeader() {
                            System.out.println(name + " is no longer the leader");
                        }
                    });
            System.out.println(name + " is a candidate");
            latch.start();
            Examples.awaitEndOfInput();
        }
    }
}
