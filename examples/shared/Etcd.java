package shared;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.common.exception.EtcdExceptionFactory;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Connections to etcd, and helpers for its responses. */
public final class Etcd {
    private static final int REQUEST_TIMEOUT_SECONDS = 5;

    private Etcd() {
    }

    /**
     * Returns a client for one attempt. A client that has failed for long waits up to two minutes before it connects
     * again, and jetcd has no setting for that. A new one connects at once.
     */
    public static Client connect() {
        String[] endpoints = Stream.of(System.getenv("ETCD_ENDPOINTS").split(",")).map(one -> "http://" + one).toArray(String[]::new);
        return Client.builder()
            .endpoints(endpoints)
            // A connection that a firewall or a dead host has dropped looks open. Only keepalive pings detect this.
            .keepaliveTime(Duration.ofSeconds(10))
            .interceptor(new Deadline())
            .build();
    }

    /** Sets a deadline on requests. A timeout on the future would not: they could still be carried out much later. */
    private static final class Deadline implements ClientInterceptor {
        @Override
        public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            // Watches are no unary calls, and requests for locks and elections wait for their turn.
            boolean isShort = method.getType() == MethodDescriptor.MethodType.UNARY && method.getServiceName().startsWith("etcdserverpb.");
            return next.newCall(method, isShort ? options.withDeadlineAfter(REQUEST_TIMEOUT_SECONDS, TimeUnit.SECONDS) : options);
        }
    }

    /** Waits for a response. Throws an EtcdException if the request fails. */
    public static <T> T answer(CompletableFuture<T> request) throws InterruptedException {
        try {
            return request.get();
        } catch (ExecutionException error) {
            throw EtcdExceptionFactory.toEtcdException(error.getCause());
        }
    }

    public static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    public static String text(ByteSequence bytes) {
        return bytes.toString(UTF_8);
    }
}
