/*
 * etcd_survey - how much a caller has stored, and how much more it can store.
 *
 * The status, the alarms and the health check ask for this, and nothing is done between their
 * requests. The room comes from the validators. The size comes from the mirror, or else from a list
 * of all keys and values. Such lists take at most a fiftieth of the time. Between them, the keys
 * are only counted.
 */
#ifndef APM2_ETCD_SURVEY_H
#define APM2_ETCD_SURVEY_H

#include "services/gateway/etcd/mirror/etcd_mirror.h"
#include "services/gateway/etcd/mirror/etcd_fullness.h"

/* Zeroed, it is idle. Set `mirror`. */
struct etcd_survey {
    const struct etcd_mirror *mirror;
    struct list waits;

    struct etcd_amount left;
    bool knows_left;
    bool is_disarmed; /* by an operator, until `left` changes */
    struct pending room;
    bool is_confirming;

    struct etcd_amount counted, listed;
    struct pending list;
    uint32_t n_prefixes_done;
    uint64_t n_keys_done; /* below those prefixes, if it only counts */
    char from[ETCD_NAME_MAX + 2];
    uint64_t limit; /* of the next part; 0: it only counts */
    uint64_t began_ms, due_ms;
};

/* Renews the figures. After the timeout, the wait ends with the earlier ones, and without an error.
 */
void etcd_survey_await(struct etcd_survey *survey, struct etcd_wait *wait, bool wants_size,
                       uint64_t timeout_ms);
void etcd_survey_close(struct etcd_survey *survey);

/* The present keys, and about the size of their names and values. */
struct etcd_amount etcd_survey_used(const struct etcd_survey *survey);
bool etcd_survey_finds_full(const struct etcd_survey *survey);

#endif
