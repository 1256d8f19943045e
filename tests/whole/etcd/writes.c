/* Several requests can fit one revision, such as two deletes, so this is a bipartite matching. */
#include "tests/whole/etcd/writes.h"

#include "tests/whole/etcd/semantics.h"

struct open_write {
    struct keyspace *space;
    const void *request;
    int64_t first_revision;
    uint64_t latest_ms;
    const struct revision *match;
    const struct revision *tried_for; /* the revision whose search has last visited it */
};

static struct {
    size_t n_writes;
    struct open_write *writes;
} undecided;

void writes_allow(const struct etcd_call *call, const void *request, uint64_t latest_ms)
{
    const struct open_write write = {call->client->space, request, call->first_revision,
                                     .latest_ms = latest_ms};

    if (call->rpc->id > 0) /* otherwise it was never sent */
        PUSH(&undecided, writes, write);
}

static bool fits(const struct open_write *write, const struct revision *revision)
{
    if (revision->number <= write->first_revision ||
        revision_time_ms(revision->number) > write->latest_ms)
        return false;
    const struct evaluation due =
        evaluate_request(write->space, write->request, revision->number - 1);
    return evaluation_makes(&due, revision);
}

/* Searches for an augmenting path that begins at `root`. */
static bool match(const struct keyspace *space, const struct revision *revision,
                  const struct revision *root)
{
    for (size_t i = undecided.n_writes; i-- > 0;) {
        struct open_write *write = &undecided.writes[i];
        if (write->space != space || write->tried_for == root || !fits(write, revision))
            continue;
        write->tried_for = root;
        if (write->match == nullptr || match(space, write->match, root)) {
            write->match = revision;
            return true;
        }
    }
    return false;
}

static void check_space(struct keyspace *space)
{
    for (struct revision *revision = keyspace_after(space, 0); revision != nullptr;
         revision = keyspace_after(space, revision->number)) {
        if (revision->is_explained)
            continue;
        trace_count("etcd checked", "writes without an answer");
        if (!match(space, revision, revision))
            violation("faithful writes", "no request explains revision %" PRId64 " of %s: %s",
                      revision->number, space->prefix,
                      revision->n_events > 0 ? message_text(revision->events[0]).text
                                             : "a compaction");
    }
}

void writes_check(void)
{
    check_space(gateway_callers[MAIN_CALLER].space);
    check_space(gateway_callers[OTHER_CALLER].space);
}
