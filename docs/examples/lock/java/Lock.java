// Runs a command under a lock, with the fencing token in APM2_LEASE_TOKEN, through jetcd.
//
//     mvn -q dependency:copy-dependencies
//     export APM2_GATEWAYS=http://127.0.10.1:2379,http://127.0.10.2:2379
//     java -cp 'target/dependency/*' Lock.java NAME COMMAND...
//
// APM2_CALLER and APM2_TOKEN are the caller's name and token, if the gateways need them.

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.support.Observers;

static final long TTL_SECONDS = 15;

static class LockLostException extends Exception {}

ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
}

Client connect() {
    var builder = Client.builder().endpoints(System.getenv("APM2_GATEWAYS").split(","));
    if (System.getenv("APM2_CALLER") instanceof String caller) {
        builder.user(bytes(caller)).password(bytes(System.getenv("APM2_TOKEN")));
    }
    return builder.build();
}

/// Waits for the lock. The token is the revision at which this holder's key was created.
long lock(Client client, String name, long lease) throws Exception {
    var key = client.getLockClient().lock(bytes(name), lease).get().getKey();
    var found = client.getKVClient().get(key).get().getKvs();
    if (found.isEmpty()) {
        throw new LockLostException();
    }
    return found.getFirst().getCreateRevision();
}

/// A paused process learns of a loss too late, so the command has to show the token to a fence.
int run(List<String> command, long token, CompletableFuture<Void> lost) throws Exception {
    var builder = new ProcessBuilder(command).inheritIO();
    builder.environment().put("APM2_LEASE_TOKEN", Long.toString(token));
    var job = builder.start();
    lost.thenRun(job::destroyForcibly);
    int status = job.waitFor();
    if (lost.isDone()) {
        throw new LockLostException();
    }
    return status;
}

int runLocked(Client client, String name, List<String> command) throws Exception {
    var leases = client.getLeaseClient();
    long lease = leases.grant(TTL_SECONDS).get().getID();
    var lost = new CompletableFuture<Void>();
    // After other errors jetcd tries again, and completes the stream once the TTL has passed.
    var observer = Observers.<LeaseKeepAliveResponse>builder()
        .onError(error -> {
            if (error instanceof EtcdException e && e.getErrorCode() == ErrorCode.NOT_FOUND) {
                lost.complete(null);
            }
        })
        .onCompleted(() -> lost.complete(null))
        .build();
    try (var _ = leases.keepAlive(lease, observer)) {
        return run(command, lock(client, name, lease), lost);
    } finally {
        // This releases the lock. If it fails, the lease is gone already or runs out.
        var revoked = leases.revoke(lease).orTimeout(TTL_SECONDS, TimeUnit.SECONDS);
        revoked.exceptionally(_ -> null).join();
    }
}

void main(String[] words) throws Exception {
    if (words.length < 2) {
        throw new IllegalArgumentException("usage: Lock.java NAME COMMAND...");
    }
    int status = 1;
    try (var client = connect()) {
        status = runLocked(client, words[0], List.of(words).subList(1, words.length));
    } catch (LockLostException _) {
        System.err.println("the lock is lost");
    }
    System.exit(status);
}
