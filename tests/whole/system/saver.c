/* A simulated fork does not copy the heap. The child that saves a state needs the replica as it was
 * at the fork, so the replica is encoded then, and the child gets those bytes. */
#include "common/platform/os/buf.h"
#include "common/platform/os/mem.h"
#include "services/consensus/replica/replica_state.h"
#include "services/consensus/states/state_saver.h"
#include "tests/whole/system/job.h"
#include "tests/whole/system/wrap.h"

struct snapshot {
    struct wire_header header;
    struct hash root;
    struct buf state, debts;
    struct phrase data_dir;
};

static const struct snapshot *own_snapshot(void)
{
    return this_job->process->parent != nullptr ? this_job->process->snapshot : nullptr;
}

static bool pour(const struct buf *bytes, const struct codec_sink *sink)
{
    for (size_t at = 0; at < bytes->size; at += sink->piece_size)
        if (!sink->put(sink->context,
                       span_of(bytes->data + at, least(sink->piece_size, bytes->size - at))))
            return false;
    return true;
}

WRAP(bool, replica_save, const struct replica *replica, const struct codec_sink *sink)
{
    return own_snapshot() != nullptr ? pour(&own_snapshot()->state, sink)
                                     : real_replica_save(replica, sink);
}

WRAP(bool, replica_save_debts, const struct replica *replica, const struct codec_sink *sink)
{
    return own_snapshot() != nullptr ? pour(&own_snapshot()->debts, sink)
                                     : real_replica_save_debts(replica, sink);
}

WRAP(const struct wire_header *, replica_header, const struct replica *replica)
{
    return own_snapshot() != nullptr ? &own_snapshot()->header : real_replica_header(replica);
}

WRAP(struct hash, replica_state_root, const struct replica *replica)
{
    return own_snapshot() != nullptr ? own_snapshot()->root : real_replica_state_root(replica);
}

static bool collect(void *context, struct span piece)
{
    return buf_append_span(context, piece);
}

WRAP(enum apm_err, state_saver_begin, struct state_saver *saver, const struct replica *replica,
     const char *data_dir)
{
    static uint8_t piece[64 * KIB];
    struct snapshot *snapshot = mem_new(1, sizeof(*snapshot));

    snapshot->header = *real_replica_header(replica);
    snapshot->root = real_replica_state_root(replica);
    snapshot->data_dir = phrase("%s", data_dir);
    buf_init(&snapshot->state, 64 * MIB);
    buf_init(&snapshot->debts, 64 * MIB);
    MUST(real_replica_save(replica,
                           &(struct codec_sink){piece, sizeof(piece), collect, &snapshot->state}));
    MUST(real_replica_save_debts(
        replica, &(struct codec_sink){piece, sizeof(piece), collect, &snapshot->debts}));
    this_job->process->snapshot = snapshot;
    return real_state_saver_begin(saver, replica, snapshot->data_dir.text);
}
