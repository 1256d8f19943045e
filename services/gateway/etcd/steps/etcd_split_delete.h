/*
 * etcd_split_delete - carries out a DeleteRange request whose range is too large for one write.
 * A delete inside a transaction is never split, because a transaction has to be atomic.
 *
 * It alternates between two states: *listing* the next keys of the range, and *deleting* those
 * before the last listed one. If a part is still too large, it halves the parts. Each part has its
 * own revision and timeout, and other writes can come between the parts.
 *
 * For example, with parts of two keys, a delete of a to e lists a, b, c and deletes a, b. It lists
 * c, d, e and deletes c, d. The next list is short, so the last part deletes the rest of the
 * range.
 */
#ifndef APM2_ETCD_SPLIT_DELETE_H
#define APM2_ETCD_SPLIT_DELETE_H

#include "services/gateway/etcd/steps/etcd_run.h"

/* A zeroed struct is idle. */
struct etcd_split_delete {
    struct etcd_run *run;
    struct etcd_request *request;
    const Etcd__DeleteRequest *asked; /* the client's request */
    Etcd__RangeRequest list;  /* lists the next part's keys, and one more, which ends the part */
    Etcd__DeleteRequest part; /* deletes the current part */
    Etcd__DeleteResponse sum; /* the client's answer, summed over the parts so far */
    size_t n_previous_bytes, previous_bytes_max; /* the size of `sum.prev_kvs`, and its limit */
    bool is_last;                                /* the current part reaches the end of the range */
    struct timer timer;
};

/* True if the run has refused a delete of a range because the write or its answer would be too
 * large, and has written nothing. Such a delete could succeed in parts. */
bool etcd_split_delete_can_help(const struct etcd_run *run, const struct etcd_error *error);
/* Takes over the run. The run's `done` must then pass all results to etcd_split_delete_take. */
void etcd_split_delete_start(struct etcd_split_delete *split, struct etcd_run *run,
                             const Etcd__DeleteRequest *asked);
/* Starts the next step, or answers the request after the last part or an error. */
void etcd_split_delete_take(struct etcd_split_delete *split, const struct etcd_result *result);
void etcd_split_delete_release(struct etcd_split_delete *split);

#endif
