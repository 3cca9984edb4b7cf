package agent;

import java.lang.management.ManagementFactory;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import shared.Follower;
import shared.Program;
import shared.Session;

/** Checks the load of a machine by rules that are kept in etcd, and reports there that the machine is alive. */
public final class Main {
    /** Rules are names with their load threshold. */
    private record Settings(int intervalSeconds, Map<String, Integer> rules) {
        static Settings parse(Map<String, String> values) {
            int interval = 10;
            Map<String, Integer> rules = new HashMap<>();
            for (Map.Entry<String, String> entry : values.entrySet()) {
                String key = entry.getKey();
                boolean isNumber = entry.getValue().matches("\\d{1,9}");
                if (isNumber && key.startsWith("rules/")) {
                    rules.put(key.substring("rules/".length()), Integer.valueOf(entry.getValue()));
                } else if (isNumber && key.equals("interval-seconds") && !entry.getValue().matches("0+")) {
                    interval = Integer.parseInt(entry.getValue());
                } else {
                    throw new IllegalArgumentException(
                        key + " is \"" + entry.getValue() + "\"; expected interval-seconds from 1, or rules/NAME from 0");
                }
            }
            return new Settings(interval, rules);
        }
    }

    void main(String[] args) {
        Program.run("agent HOST", args, arguments -> {
            BlockingQueue<Settings> changes = new LinkedBlockingQueue<>();
            Program.inBackground(() -> watchLoad(changes));
            Program.inBackground(() -> Follower.follow("/monitoring/settings/", (revision, values) -> {
                try {
                    Settings next = Settings.parse(values);
                    System.out.printf("revision %d in use: rules=%d interval=%d%n", revision, next.rules.size(), next.intervalSeconds);
                    changes.add(next);
                } catch (IllegalArgumentException error) {
                    System.out.printf("revision %d refused: %s%n", revision, error.getMessage());
                }
            }));
            // Outside of the settings: otherwise every agent would be notified of every other agent's updates.
            Session.announce("/monitoring/alive/" + arguments[0], "since " + Instant.now().truncatedTo(ChronoUnit.SECONDS));
        });
    }

    private static void watchLoad(BlockingQueue<Settings> changes) throws InterruptedException {
        Settings current = changes.take();
        while (true) {
            Settings next = changes.poll(current.intervalSeconds, TimeUnit.SECONDS);
            if (next != null) {
                current = next;
                continue;
            }
            double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
            current.rules.forEach((rule, limit) -> {
                if (load >= limit) {
                    System.out.println("alert " + rule);
                }
            });
        }
    }
}
