package election;

import static shared.Etcd.bytes;

import java.util.concurrent.atomic.AtomicReference;
import shared.Follower;
import shared.Program;
import shared.Session;

/** Elects one node as the leader, and tells every node who it is. */
public final class Main {
    void main(String[] args) {
        Program.run("election NAME NODE", args, arguments -> {
            String name = "/elections/" + arguments[0];
            String node = arguments[1];
            Program.inBackground(() -> observe(name, node));
            try {
                Program.forever("campaign", () -> campaign(name, node));
            } finally {
                System.out.println(node + " stopped");
            }
        });
    }

    private static void campaign(String name, String node) throws InterruptedException {
        try (Session session = new Session()) {
            session.answerWhileHeld(session.client.getElectionClient().campaign(bytes(name), session.lease, bytes(node)));
            System.out.println(node + " leads");
            try {
                while (session.holds(1)) {
                    // Here the leader does its work, for as long as it holds the lease.
                }
            } finally {
                System.out.println(node + " leads no more");
            }
            throw Session.leaseLost();
        }
    }

    private static void observe(String name, String node) throws InterruptedException {
        AtomicReference<String> known = new AtomicReference<>(node);
        Follower.follow(name + "/", (_, candidates) -> {
            // The oldest candidate leads. After the last one has gone, nobody does.
            String leader = candidates.values().stream().findFirst().orElse(known.get());
            if (!leader.equals(known.getAndSet(leader)) && !leader.equals(node)) {
                System.out.println(node + " follows " + leader);
            }
        });
    }
}
