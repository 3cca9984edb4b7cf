package lock;

import static shared.Etcd.answer;
import static shared.Etcd.bytes;
import static shared.Etcd.text;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import java.util.List;
import shared.Program;
import shared.Session;

/** Does a job on one machine at a time, and continues where the last one stopped. */
public final class Main {
    void main(String[] args) {
        Program.run("lock JOB WORKER", args, arguments -> {
            try {
                Program.forever("working on " + arguments[0], () -> takeTurn(arguments[0], arguments[1]));
            } finally {
                System.out.println(arguments[1] + " stopped");
            }
        });
    }

    private static void takeTurn(String job, String worker) throws InterruptedException {
        System.out.println(worker + " waits for the lock");
        try (Session session = new Session()) {
            ByteSequence lock = session.answerWhileHeld(
                session.client.getLockClient().lock(bytes("/locks/" + job), session.lease)).getKey();
            System.out.println(worker + " has the lock");
            boolean holds = true;
            while (holds && session.holds(1)) {
                try {
                    int step = nextStep(session.client.getKVClient(), lock, bytes("/jobs/" + job));
                    holds = step > 0;
                    if (holds) {
                        System.out.println(worker + " did step " + step);
                    }
                } catch (EtcdException error) {
                    // The step may or may not have been applied. The next iteration finds out.
                    System.err.println("a step of " + job + ": " + error.getMessage());
                }
            }
            System.out.println(worker + " lost the lock");
            throw Session.leaseLost();
        }
    }

    /**
     * Writes only if the lock is still held. A worker that was suspended for a minute may believe that it is.
     * Returns 0 if somebody else has the lock, or if an earlier write has arrived late. Either way, stop working and
     * release the lock.
     */
    private static int nextStep(KV kv, ByteSequence lock, ByteSequence key) throws InterruptedException {
        List<KeyValue> read = answer(kv.get(key)).getKvs();
        int step = read.isEmpty() ? 1 : Integer.parseInt(text(read.getFirst().getValue())) + 1;
        long known = read.isEmpty() ? 0 : read.getFirst().getModRevision();
        boolean isWritten = answer(kv.txn()
            // The key of the lock is named after the lease, so nobody else can create it.
            .If(new Cmp(lock, Cmp.Op.GREATER, CmpTarget.createRevision(0)), new Cmp(key, Cmp.Op.EQUAL, CmpTarget.modRevision(known)))
            .Then(Op.put(key, bytes(String.valueOf(step)), PutOption.DEFAULT))
            .commit()).isSucceeded();
        return isWritten ? step : 0;
    }
}
