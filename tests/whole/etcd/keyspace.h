/*
 * keyspace - the ledger's history below one prefix, as etcd's keys, revisions and leases.
 *
 * It reads the model's changes in `kernel` as "How it is stored" in docs/etcd.md describes, and
 * shares no code with the gateway.
 */
#ifndef APM2_WHOLE_ETCD_KEYSPACE_H
#define APM2_WHOLE_ETCD_KEYSPACE_H

#include "tests/whole/checkers/history.h"
#include "tests/whole/etcd/messages.h"

/* Sorted by key. */
struct keys {
    size_t n_kvs;
    Etcd__KeyValue **kvs;
};

/* A revision that has changed a key or the compacted revision. */
struct revision {
    int64_t number, compacted;
    struct keys keys; /* afterwards */
    size_t n_events;
    Etcd__Event **events; /* each with its prev_kv */
    bool is_explained;    /* by the end of a lease, or by a request that was answered */
};

struct keyspace {
    const char *prefix;
    uint64_t n_changes_read;
    size_t n_revisions;
    struct revision **revisions; /* from revision 0 on */
};

struct keys keys_copy(const struct keys *keys);
Etcd__KeyValue *keys_find(const struct keys *keys, ProtobufCBinaryData key);
/* Puts the key-value, or deletes its key if its version is 0. Returns the event. */
Etcd__Event *keys_change(struct keys *keys, Etcd__KeyValue *kv);
/* As etcd reads `key` and `range_end`. */
bool key_is_in(ProtobufCBinaryData key, ProtobufCBinaryData from, ProtobufCBinaryData end);

int64_t revision_after_block(uint64_t height);
/* The newest that any node has executed. */
int64_t present_revision(void);
/* The time of the block that has this revision. */
uint64_t revision_time_ms(int64_t number);

/* The last change up to that revision. */
struct revision *keyspace_at(struct keyspace *space, int64_t number);
/* The first change after it, or nullptr. */
struct revision *keyspace_after(struct keyspace *space, int64_t number);

/* The newest grant or end of this lease, or nullptr. */
struct past_change *keyspace_lease_change(const struct keyspace *space, int64_t id);
/* The end of the lease's last term as Unix time, also if it is over. 0: it was never granted. */
uint64_t keyspace_lease_end_ms(const struct keyspace *space, int64_t id);
/* Whether it is absent, or has run out by some correct clock. */
bool keyspace_may_lack_lease(const struct keyspace *space, int64_t id);

#endif
