import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.watch.WatchEvent;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** As failures.go: numbers in order until standard input ends, and a watch that must get each one. */
class Failures {
  private static final ByteSequence KEY = bytes("failures/java");

  public static void main(String[] args) throws Exception {
    var events = new LinkedBlockingQueue<Integer>();
    try (var client = Client.builder().endpoints("http://" + args[0]).build()) {
      var first = client.getKVClient().put(KEY, bytes("0")).get().getHeader().getRevision();
      var options = io.etcd.jetcd.options.WatchOption.builder().withRevision(first + 1).build();
      var listener = Watch.listener(response -> {
        for (WatchEvent event : response.getEvents()) {
          events.add(Integer.valueOf(event.getKeyValue().getValue().toString()));
        }
      }, error -> {
        System.err.println("the watch ended: " + error);
        System.exit(1);
      });
      client.getWatchClient().watch(KEY, options, listener);
      System.out.println("ready");
      int written = 0;
      for (boolean isOver = false; !isOver; written++) {
        isOver = System.in.available() > 0;
        Thread.sleep(10);
        write(client, written + 1);
      }
      for (int seen = 0; seen < written; ) {
        Integer value = events.poll(20, TimeUnit.SECONDS);
        if (value == null || value != seen && value != seen + 1) {
          System.err.println("the watch got " + value + " after " + seen + " of " + written);
          System.exit(1);
        }
        seen = value;
      }
      System.out.println(written + " writes");
    }
    System.exit(0);
  }

  private static void write(Client client, int number) throws InterruptedException {
    while (true) {
      try {
        client.getKVClient().put(KEY, bytes(String.valueOf(number))).get(5, TimeUnit.SECONDS);
        return;
      } catch (java.util.concurrent.ExecutionException | java.util.concurrent.TimeoutException lost) {
        // The response was lost; the write is idempotent.
        Thread.sleep(50);
      }
    }
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }
}
