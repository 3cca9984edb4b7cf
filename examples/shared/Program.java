package shared;

import io.etcd.jetcd.common.exception.EtcdException;

/** What is the same in the main method of every example. */
public final class Program {
    private static volatile boolean stopping;

    private Program() {
    }

    public interface Work {
        void run(String[] args) throws InterruptedException;
    }

    /** Runs the program. SIGTERM interrupts it, and the JVM exits when it has cleaned up. */
    public static void run(String usage, String[] args, Work work) {
        if (args.length != usage.split(" ").length - 1) {
            fail("usage: " + usage);
        }
        if (System.getenv().getOrDefault("ETCD_ENDPOINTS", "").isEmpty()) {
            fail("ETCD_ENDPOINTS is not set; expected host:port of each member, separated by commas");
        }
        Thread main = Thread.currentThread();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            stopping = true;
            main.interrupt();
            try {
                main.join();
            } catch (InterruptedException _) {
                // Nobody interrupts a shutdown hook.
            }
        }));
        try {
            work.run(args);
        } catch (InterruptedException stopped) {
            // As asked.
        }
    }

    /** Whether the program is cleaning up. */
    static boolean isStopping() {
        return stopping;
    }

    /** For what needs no cleaning up: it ends with the JVM. */
    public static void inBackground(Attempt work) {
        Thread.ofPlatform().daemon().start(() -> {
            try {
                work.run();
            } catch (InterruptedException _) {
                // Nobody interrupts it.
            }
        });
    }

    private static void fail(String message) {
        System.err.println(message);
        System.exit(1);
    }

    public interface Attempt {
        void run() throws InterruptedException;
    }

    /** Retries after errors, such as a lost lease, until the thread is interrupted. */
    public static void forever(String what, Attempt attempt) throws InterruptedException {
        while (true) {
            try {
                attempt.run();
            } catch (EtcdException error) {
                System.err.println(what + ": " + error.getMessage() + "; trying again");
            }
            Thread.sleep(1000);
        }
    }
}
