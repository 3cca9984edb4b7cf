package shared;

import static shared.Etcd.answer;
import static shared.Etcd.bytes;
import static shared.Etcd.text;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.EtcdExceptionFactory;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.etcd.jetcd.watch.WatchResponse;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Supplier;

/** Everything below a prefix, always up to date. */
public final class Follower {
    public interface Listener {
        /** Values are by their keys without the prefix, the oldest key first. */
        void changed(long revision, Map<String, String> values);
    }

    private final String prefix;
    private final Listener listener;
    private List<Map.Entry<String, String>> known;

    private Follower(String prefix, Listener listener) {
        this.prefix = prefix;
        this.listener = listener;
    }

    /** Calls the listener at once and then after each change, until the thread is interrupted. */
    public static void follow(String prefix, Listener listener) throws InterruptedException {
        Follower follower = new Follower(prefix, listener);
        Program.forever("following " + prefix, follower::readAndWatch);
    }

    /** Runs until an error, such as a lost connection, or a compaction of changes that were not seen yet. */
    private void readAndWatch() throws InterruptedException {
        try (Client client = Etcd.connect()) {
            GetOption all = GetOption.builder().isPrefix(true)
                .withSortField(GetOption.SortTarget.CREATE).withSortOrder(GetOption.SortOrder.ASCEND).build();
            GetResponse read = answer(client.getKVClient().get(bytes(prefix), all));
            Map<String, String> values = new LinkedHashMap<>();
            for (KeyValue pair : read.getKvs()) {
                values.put(name(pair), text(pair.getValue()));
            }
            long revision = read.getHeader().getRevision();
            update(revision, values);

            // From the next revision on, so that nothing is missed between the read and the watch. A member without a
            // leader cancels the watch instead of staying silent.
            WatchOption later = WatchOption.builder().isPrefix(true).withRevision(revision + 1).withRequireLeader(true).build();
            BlockingQueue<Supplier<WatchResponse>> responses = new LinkedBlockingQueue<>();
            try (Watch.Watcher watcher = client.getWatchClient().watch(bytes(prefix), later,
                response -> responses.add(() -> response),
                error -> responses.add(() -> {
                    throw EtcdExceptionFactory.toEtcdException(error);
                }))) {
                while (true) {
                    apply(responses.take().get(), values);
                }
            }
        }
    }

    /** All changes of a transaction arrive in one response, so nobody sees half of them. */
    private void apply(WatchResponse response, Map<String, String> values) {
        long revision = 0;
        for (WatchEvent event : response.getEvents()) {
            KeyValue pair = event.getKeyValue();
            if (event.getEventType() == WatchEvent.EventType.DELETE) {
                values.remove(name(pair));
            } else {
                values.put(name(pair), text(pair.getValue()));
            }
            revision = pair.getModRevision();
        }
        if (revision > 0) {
            update(revision, values);
        }
    }

    private void update(long revision, Map<String, String> values) {
        List<Map.Entry<String, String>> next = values.entrySet().stream().map(Map.Entry::copyOf).toList();
        if (!next.equals(known) && !Program.isStopping()) {
            known = next;
            listener.changed(revision, new LinkedHashMap<>(values));
        }
    }

    private String name(KeyValue pair) {
        return text(pair.getKey()).substring(prefix.length());
    }
}
