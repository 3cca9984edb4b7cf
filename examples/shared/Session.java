package shared;

import static shared.Etcd.answer;
import static shared.Etcd.bytes;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.common.exception.EtcdExceptionFactory;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.PutOption;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A lease that is kept alive. Closing it revokes the lease, which removes its keys. */
public final class Session implements AutoCloseable {
    /**
     * How long keys outlive a program that has crashed or is partitioned. Shorter leases could expire while etcd elects
     * a leader of its own.
     */
    private static final int LEASE_SECONDS = 10;

    public final Client client = Etcd.connect();
    public final long lease;
    /** Completes when etcd has removed the keys of this program, or may have. */
    private final CompletableFuture<Object> lost = new CompletableFuture<>();

    public Session() throws InterruptedException {
        try {
            lease = answer(client.getLeaseClient().grant(LEASE_SECONDS)).getID();
        } catch (InterruptedException | RuntimeException error) {
            client.close();
            throw error;
        }
        client.getLeaseClient().keepAlive(lease, new StreamObserver<LeaseKeepAliveResponse>() {
            @Override
            public void onNext(LeaseKeepAliveResponse response) {
                // Alive.
            }

            @Override
            public void onError(Throwable error) {
                // After any other error jetcd tries again, until the lease's TTL has elapsed.
                if (error instanceof EtcdException etcdError && etcdError.getErrorCode() == ErrorCode.NOT_FOUND) {
                    lost.complete(null);
                }
            }

            @Override
            public void onCompleted() {
                lost.complete(null);
            }
        });
    }

    /** Waits for the given time, and returns whether the lease is still held. Returns at once when it is lost. */
    public boolean holds(int seconds) throws InterruptedException {
        try {
            lost.get(seconds, TimeUnit.SECONDS);
            return false;
        } catch (TimeoutException | ExecutionException stillHeld) {
            return true;
        }
    }

    /** Waits for a response that may take long, such as to a lock request. Throws if the lease is lost before. */
    public <T> T answerWhileHeld(CompletableFuture<T> request) throws InterruptedException {
        answer(CompletableFuture.anyOf(request, lost));
        if (lost.isDone()) {
            throw leaseLost();
        }
        return answer(request);
    }

    public static EtcdException leaseLost() {
        return EtcdExceptionFactory.newEtcdException(ErrorCode.ABORTED, "the lease was lost");
    }

    @Override
    public void close() {
        try {
            answer(client.getLeaseClient().revoke(lease));
        } catch (InterruptedException | EtcdException error) {
            System.err.println("cannot revoke the lease, which ends by itself: " + error.getMessage());
        }
        client.close();
    }

    /** Keeps a key in etcd until the thread is interrupted, and puts it back after its lease was lost. */
    public static void announce(String key, String value) throws InterruptedException {
        try {
            Program.forever("announcing " + key, () -> {
                try (Session session = new Session()) {
                    PutOption withLease = PutOption.builder().withLeaseId(session.lease).build();
                    answer(session.client.getKVClient().put(bytes(key), bytes(value), withLease));
                    System.out.println("announced " + key);
                    while (session.holds(60)) {
                        // Nothing to do.
                    }
                    System.out.println("lost " + key);
                    throw leaseLost();
                }
            });
        } finally {
            System.out.println("stopped announcing " + key);
        }
    }
}
