package configuration;

import java.util.List;
import java.util.Map;
import shared.Follower;
import shared.Program;

/** Keeps the settings of an application up to date while it runs. */
public final class Main {
    private record Settings(String logLevel, int rateLimit) {
        private static final List<String> LOG_LEVELS = List.of("debug", "info", "warn");

        /** Checks all settings, so that the application never runs with half of a change. */
        static Settings parse(Map<String, String> values) {
            String level = values.getOrDefault("log-level", "info");
            if (!LOG_LEVELS.contains(level)) {
                throw new IllegalArgumentException("log-level is \"" + level + "\"; expected debug, info or warn");
            }
            String limit = values.getOrDefault("rate-limit", "100");
            if (!limit.matches("[1-9]\\d{0,8}")) {
                throw new IllegalArgumentException("rate-limit is \"" + limit + "\"; expected a whole number above 0");
            }
            return new Settings(level, Integer.parseInt(limit));
        }
    }

    void main(String[] args) {
        Program.run("configuration APPLICATION", args, arguments -> {
            try {
                Follower.follow("/configuration/" + arguments[0] + "/", Main::apply);
            } finally {
                System.out.println("stopped");
            }
        });
    }

    private static void apply(long revision, Map<String, String> values) {
        try {
            Settings settings = Settings.parse(values);
            // Here the application applies its new settings.
            System.out.printf("revision %d in use: log-level=%s rate-limit=%d%n", revision, settings.logLevel, settings.rateLimit);
        } catch (IllegalArgumentException error) {
            System.out.printf("revision %d refused: %s%n", revision, error.getMessage());
        }
    }
}
